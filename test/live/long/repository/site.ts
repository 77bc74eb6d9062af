/** A site's repository as its team has it: a Compose file with nginx, php-fpm and PostgreSQL. */
import { provideDebianImage } from "../apps/debianImage.ts";

/** Debian's packages of all three. */
export const image = "serf-e2e-debian-site:1";

export function provideImage(): Promise<void> {
  return provideDebianImage(image, async (root) => {
    await root.install("nginx-light", "php-fpm", "php-pgsql", "postgresql");
    await root.sh("rm -rf /var/lib/postgresql/*");
  });
}

export const port = 18_183;

export const password = "correct$horse 7";

export const page = (version: number) => `<?php
$db = pg_connect('host=db user=postgres');
pg_query($db, 'CREATE TABLE IF NOT EXISTS notes (note text)');
if (isset($_GET['note'])) {
  pg_insert($db, 'notes', ['note' => $_GET['note']]);
  file_put_contents('/srv/uploads/note.txt', $_GET['note']);
}
echo getenv('TITLE'), ' ${version}: ', implode(',', pg_fetch_all_columns(pg_query($db, 'SELECT note FROM notes')));
`;

/** The contents by file name. */
export const files = {
  "compose.yaml": `services:
  front:
    image: ${image}
    command: nginx -c /etc/site/nginx.conf
    stop_signal: SIGQUIT
    ports: ["${port}:80"]
    volumes: ["./nginx:/etc/site:ro", "user_uploads:/srv/uploads"]
    depends_on: [php]
  php:
    build: .
    env_file: site.env
    environment: { PGPASSWORD: "\${DB_PASSWORD}" }
    expose: [9000]
    volumes: ["./app:/app:ro", "user_uploads:/srv/uploads"]
    depends_on: { db: { condition: service_healthy } }
  db:
    image: ${image}
    entrypoint: [sh, /start.sh]
    environment: { POSTGRES_PASSWORD: "\${DB_PASSWORD}" }
    healthcheck: { test: pg_isready --host=127.0.0.1, interval: 5s }
    shm_size: 128m
    stop_signal: SIGINT
    volumes: ["./db/start.sh:/start.sh:ro", "data:/var/lib/postgresql"]
  debug:
    image: ${image}
    profiles: [debug]
volumes: { data: {}, user_uploads: {} }
`,
  "site.env": "TITLE=Notes\n",
  Dockerfile: `FROM ${image}
COPY . /site
CMD chown www-data /srv/uploads; exec /usr/sbin/php-fpm* --nodaemonize --fpm-config /site/fpm.conf
`,
  "fpm.conf": `[global]
error_log = /proc/self/fd/2
[www]
user = www-data
listen = 9000
pm = static
pm.max_children = 3
clear_env = no
`,
  "app/index.php": page(1),
  "nginx/nginx.conf": `daemon off;
error_log stderr;
events {}
http {
  access_log off;
  server {
    listen 80;
    location /uploads/ { root /srv; }
    location / { include /etc/nginx/fastcgi_params; fastcgi_param SCRIPT_FILENAME /site/app/index.php; fastcgi_pass php:9000; }
  }
}
`,
  // Like the official image, it sets the password only in a new database, and trusts local connections.
  "db/start.sh": `set -eu
data=/var/lib/postgresql/data
bin=$(echo /usr/lib/postgresql/*/bin)
mkdir -p $data /run/postgresql
chown -R postgres: /var/lib/postgresql /run/postgresql
as="setpriv --reuid=postgres --regid=postgres --init-groups"
if [ ! -s $data/PG_VERSION ]; then
  printf '%s' "$POSTGRES_PASSWORD" > /run/postgresql/password
  $as $bin/initdb --username=postgres --pwfile=/run/postgresql/password -D $data
  echo "host all all all scram-sha-256" >> $data/pg_hba.conf
fi
exec $as $bin/postgres -D $data -c "listen_addresses=*"
`,
};
