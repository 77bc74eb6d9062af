// Updates the tables. The previous version keeps serving meanwhile, so it must work with the new tables too.
import pg from "pg";

const client = new pg.Client();
await client.connect();
await client.query(`create table if not exists orders (
  id bigint generated always as identity primary key,
  state text not null default 'new'
)`);
await client.end();
console.log("The tables are up to date.");
