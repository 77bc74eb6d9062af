package main

import (
	"strconv"
	"strings"
	"time"
	// The image has no time zones of its own.
	_ "time/tzdata"
)

// A schedule says at which minutes of a place's time a job runs.
type schedule struct {
	zone *time.Location
	// A bit for each allowed value of the minute, the hour, the day, the month and the weekday.
	minutes, hours, days, months, weekdays uint64
	// Whether one of the day and the weekday is enough, as in a crontab that names both.
	isEither bool
}

const (
	all       = ^uint64(0)
	everyHour = 1<<24 - 1
)

// readSchedule reads a time zone and five fields, each `*` or numbers, and then `and` if both the day and the weekday have to
// fit: lib/settings/schedule.ts has written them.
func readSchedule(text string) (schedule, error) {
	words := strings.Fields(text)
	sets := make([]uint64, len(words))
	for at, word := range words[1:] {
		for number := range strings.SplitSeq(word, ",") {
			if value, err := strconv.Atoi(number); err == nil {
				sets[at] |= 1 << value
			}
		}
		if word == "*" {
			sets[at] = all
		}
	}
	zone, err := time.LoadLocation(words[0])
	isEither := words[3] != "*" && words[5] != "*" && words[len(words)-1] != "and"
	return schedule{zone, sets[0], sets[1], sets[2], sets[3], sets[4], isEither}, err
}

// next returns the first time after another one. There is one within 40 years, the most between two 29 February on one weekday.
func (s schedule) next(after time.Time) time.Time {
	at := after.Truncate(time.Minute).Add(time.Minute)
	for end := at.AddDate(41, 0, 0); at.Before(end) && !s.has(at); {
		at = at.Add(time.Minute)
	}
	return at.In(s.zone)
}

// has reports whether a job runs at a minute. Where clocks are put back, an hour comes twice, and only a job of every hour runs
// in both; where they are put forward, one is missing, and what it had runs in the next.
func (s schedule) has(at time.Time) bool {
	at = at.In(s.zone)
	if s.months>>at.Month()&1 == 0 {
		return false
	}
	change, _ := at.ZoneBounds()
	_, offset := at.Zone()
	_, former := change.Add(-time.Second).Zone()
	shift := time.Duration(offset-former) * time.Second
	if s.hours&everyHour == everyHour || change.IsZero() || at.Sub(change) >= shift.Abs() {
		return s.fits(at)
	}
	return shift > 0 && (s.fits(at) || s.fits(at.In(time.FixedZone("", former))))
}

func (s schedule) fits(at time.Time) bool {
	isDay, isWeekday := s.days>>at.Day()&1 == 1, s.weekdays>>at.Weekday()&1 == 1
	return s.minutes>>at.Minute()&1 == 1 && s.hours>>at.Hour()&1 == 1 &&
		(isDay && isWeekday || s.isEither && (isDay || isWeekday))
}
