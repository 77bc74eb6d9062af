package main

import (
	"strconv"
	"strings"
	"time"
	// The image has no time zones of its own.
	_ "time/tzdata"
)

// A schedule is the set of minutes at which a job runs, in a time zone.
type schedule struct {
	zone *time.Location
	// A bit for each allowed value of the minute, the hour, the day, the month and the weekday.
	minutes, hours, days, months, weekdays uint64
	// Whether matching either the day or the weekday is enough, as in a crontab line that restricts both.
	isEither bool
}

const (
	all       = ^uint64(0)
	everyHour = 1<<24 - 1
)

// readSchedule parses the form that lib/settings/apps/schedule.ts writes: a time zone, five fields that are each `*` or
// a list of numbers, and then `and` if both the day and the weekday must match.
func readSchedule(text string) (schedule, error) {
	words := strings.Fields(text)
	sets := make([]uint64, len(words))
	for index, word := range words[1:] {
		for number := range strings.SplitSeq(word, ",") {
			if value, err := strconv.Atoi(number); err == nil {
				sets[index] |= 1 << value
			}
		}
		if word == "*" {
			sets[index] = all
		}
	}
	zone, err := time.LoadLocation(words[0])
	isEither := words[3] != "*" && words[5] != "*" && words[len(words)-1] != "and"
	return schedule{zone, sets[0], sets[1], sets[2], sets[3], sets[4], isEither}, err
}

// next returns the first scheduled time after the given one. That is at most 40 years away, the longest gap between two
// leap days on the same weekday.
func (s schedule) next(after time.Time) time.Time {
	at := after.Truncate(time.Minute).Add(time.Minute)
	for end := at.AddDate(41, 0, 0); at.Before(end) && !s.has(at); {
		at = at.Add(time.Minute)
	}
	return at.In(s.zone)
}

// has reports whether the job runs at a minute. When daylight saving time ends, an hour repeats, and only hourly jobs
// run in both. When it begins, the jobs of the skipped hour run in the next one.
func (s schedule) has(at time.Time) bool {
	at = at.In(s.zone)
	if s.months>>at.Month()&1 == 0 {
		return false
	}
	change, _ := at.ZoneBounds()
	_, offset := at.Zone()
	_, previousOffset := change.Add(-time.Second).Zone()
	shift := time.Duration(offset-previousOffset) * time.Second
	if s.hours&everyHour == everyHour || change.IsZero() || at.Sub(change) >= shift.Abs() {
		return s.matches(at)
	}
	return shift > 0 && (s.matches(at) || s.matches(at.In(time.FixedZone("", previousOffset))))
}

func (s schedule) matches(at time.Time) bool {
	isDay, isWeekday := s.days>>at.Day()&1 == 1, s.weekdays>>at.Weekday()&1 == 1
	return s.minutes>>at.Minute()&1 == 1 && s.hours>>at.Hour()&1 == 1 &&
		(isDay && isWeekday || s.isEither && (isDay || isWeekday))
}
