import { expect, test } from "vitest";
import {
  isTimeZone,
  parseSchedule,
  scheduleError,
} from "../../../../../lib/settings/apps/schedule.ts";
import { randomNumbers } from "../../../../support/random.ts";

test.each([
  ["0 3 * * *", "0 3 * * *"],
  ["*/20 8-10 15,1 * 1-5", "0,20,40 8,9,10 1,15 * 1,2,3,4,5"],
  ["  0 0 * 1,12 7 ", "0 0 * 1,12 0"],
  ["5-20/5 0 31 1-2 *", "5,10,15,20 0 31 1,2 *"],
  ["0 0 30 2 1", "0 0 30 2 1"],
  ["@daily", "0 0 * * *"],
  ["0 3 * JAN,dec Mon-FRI", "0 3 * 1,12 1,2,3,4,5"],
  ["0 3 * feb-jun/2 FRI-SUN", "0 3 * 2,4,6 0,5,6"],
  ["0 3 1-7 * */7", "0 3 1,2,3,4,5,6,7 * 0 and"],
  ["0 3 */15 * 1", "0 3 1,16,31 * 1 and"],
  ["0 3 */15 * *", "0 3 1,16,31 * *"],
])("%s is %s", (text, read) => {
  expect(parseSchedule(text)).toBe(read);
});

test.each([
  ["", "it has 1 of the 5 fields"],
  ["0 3 * *", "it has 4 of the 5 fields"],
  ["60 3 * * *", "its minute is 60, and minutes are 0 to 59"],
  ["0 22-2 * * *", "its hour is 22-2, and hours are 0 to 23"],
  ["0 3 0 * *", "its day is 0, and days are 1 to 31"],
  ["0 3 * mon *", "its month is mon, and months are 1 to 12"],
  ["*/0 * * * *", "its minute is */0, and minutes are 0 to 59"],
  ["5/10 * * * *", "its minute is 5/10, and minutes are 0 to 59"],
  ["0 0 30 2 *", "that day never comes"],
  ["0 0 30 2 */2", "that day never comes"],
  ["0 3 * * */mon", "its weekday is */mon, and weekdays are 0 to 7"],
  [
    "@reboot",
    "the shortcuts are @hourly, @daily, @midnight, @weekly, @monthly, @yearly, @annually",
  ],
  ["0 0 31 4,6,9,11 *", "that day never comes"],
])("%s is no schedule: %s", (text, error) => {
  expect(scheduleError(text)).toBe(error);
  expect(parseSchedule(text)).toBeUndefined();
});

const bounds = [
  [0, 59],
  [0, 23],
  [1, 31],
  [1, 12],
  [0, 6],
] as const;

test("a schedule matches exactly the numbers that its fields name, and fires if its day occurs within ten years", () => {
  const next = randomNumbers(1);
  const random = (least: number, most: number) => least + Math.floor(next() * (most - least + 1));
  let refused = 0;
  const dates = Array.from({ length: 3653 }, (_, index) => {
    const date = new Date(Date.UTC(2026, 0, index + 1));
    return [date.getUTCMonth() + 1, date.getUTCDate(), date.getUTCDay()] as const;
  });
  for (let round = 0; round < 2000; round++) {
    // Half of them are about the last days of months.
    const isLate = random(0, 1) === 0;
    const wanted = bounds.map(([first, most], index) => {
      const least = isLate && index === 2 ? 30 : first;
      if (random(0, 2) === 0) return { text: "*", has: () => true };
      const parts = Array.from({ length: random(1, 3) }, () => {
        const from = random(least, most);
        const [to, step] = [random(from, most), random(1, 9)];
        return random(0, 1) === 0
          ? { text: `${from}`, has: (value: number) => value === from }
          : {
              text: `${from}-${to}/${step}`,
              has: (value: number) => value >= from && value <= to && (value - from) % step === 0,
            };
      });
      const text = parts.map((part) => part.text).join(",");
      return { text, has: (value: number) => parts.some((part) => part.has(value)) };
    });
    const text = wanted.map((field) => field.text).join(" ");
    const [, , day, month, weekday] = wanted;
    const isOpen = day!.text === "*" || weekday!.text === "*";
    const comes = dates.some(([ofYear, ofMonth, ofWeek]) => {
      const [isDay, isWeekday] = [day!.has(ofMonth), weekday!.has(ofWeek)];
      return month!.has(ofYear) && (isOpen ? isDay && isWeekday : isDay || isWeekday);
    });
    refused += Number(!comes);
    const read = parseSchedule(text);
    expect([text, read !== undefined]).toEqual([text, comes]);
    read?.split(" ").forEach((word, index) => {
      const [least, most] = bounds[index]!;
      const all = Array.from({ length: most - least + 1 }, (_, at) => least + at);
      const allowed = word === "*" ? all : word.split(",").map(Number);
      expect([text, allowed]).toEqual([text, all.filter((value) => wanted[index]!.has(value))]);
    });
  }
  expect(refused).toBeGreaterThan(5);
});

test("any other string is rejected with a one-line error", () => {
  const next = randomNumbers(2);
  const letters = "0159*/,- aj";
  for (let round = 0; round < 5000; round++) {
    const text = Array.from({ length: 12 }, () => letters[Math.floor(next() * letters.length)]);
    const error = scheduleError(text.join(""));
    expect(error === undefined).toBe(parseSchedule(text.join("")) !== undefined);
  }
});

test("time zones use the names of the time zone database", () => {
  const names = [
    "Europe/Berlin",
    "Asia/Kolkata",
    "Europe/Kyiv",
    "UTC",
    "America/Argentina/Buenos_Aires",
  ];
  expect(names.filter(isTimeZone)).toEqual(names);
  const others = [
    "europe/berlin",
    "EUROPE/BERLIN",
    "+01:00",
    "Mars/Phobos",
    "",
    "Berlin",
    "JST",
    "PST",
    "Europe/kyiv",
  ];
  expect(others.filter(isTimeZone)).toEqual([]);
});
