package main

import (
	"encoding/hex"
	"math/rand/v2"
	"net"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// The encodings that Serf chooses, and pack does not.
func TestUnpackEveryFormat(t *testing.T) {
	for packed, want := range map[string]any{
		"7f": 127, "e0": -32, "ff": -1, "c0": nil, "c2": false, "c3": true,
		"ccff": 255, "cd1f0a": 7946, "ce00010000": 65536, "cf0000000000000102": 258,
		"d080": -128, "d11f0a": 7946, "d2fffffffe": -2, "d3ffffffffffffff00": -256,
		"a0": "", "a26162": "ab", "d90161": "a", "da000161": "a", "db0000000161": "a",
		"c401ff": "\xff", "c50001ff": "\xff", "c600000001ff": "\xff",
		"90": []any{}, "920102": []any{1, 2}, "dc000101": []any{1}, "dd0000000101": []any{1},
		"80": object{}, "81a16101": object{"a": 1}, "de0001a161c0": object{"a": nil}, "df00000001a16190": object{"a": []any{}},
	} {
		bytes, _ := hex.DecodeString(packed)
		if got, err := unpackAll(bytes); err != nil || !reflect.DeepEqual(got, []any{want}) {
			t.Errorf("%s: got %#v and %v, want %#v", packed, got, err, want)
		}
	}
}

func randomText(random *rand.Rand, limit int) string {
	text := make([]byte, random.IntN(limit))
	for index := range text {
		text[index] = byte(random.Uint32())
	}
	return string(text)
}

// randomValue returns a value for pack, and what unpackAll makes of it.
func randomValue(random *rand.Rand, depth int) (value, unpacked any) {
	switch kind := random.IntN(5); {
	case kind == 0:
		value = random.IntN(2) == 0
	case kind == 1:
		value = int(int64(random.Uint64()) >> random.IntN(64))
	case kind == 2:
		texts, items := []string{}, []any{}
		for range random.IntN(4) {
			text := randomText(random, 20)
			texts, items = append(texts, text), append(items, text)
		}
		return texts, items
	case kind == 3 && depth > 0:
		entries, unpackedEntries := object{}, object{}
		for range random.IntN(4) {
			key := randomText(random, 8)
			entries[key], unpackedEntries[key] = randomValue(random, depth-1)
		}
		return entries, unpackedEntries
	default:
		value = randomText(random, 300)
	}
	return value, value
}

func TestPackedValuesReturnWholeOrNotAtAll(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 6))
	for range 2000 {
		value, want := randomValue(random, 3)
		packed := pack(nil, value)
		if got, err := unpackAll(slices.Concat(packed, packed)); err != nil || !reflect.DeepEqual(got, []any{want, want}) {
			t.Fatalf("got %#v and %v, want %#v twice", got, err, want)
		}
		if cut := packed[:random.IntN(len(packed))]; len(cut) > 0 {
			if got, err := unpackAll(cut); err == nil {
				t.Fatalf("%x, a part of %x, gives %#v", cut, packed, got)
			}
		}
	}
}

// A length of four billion must neither be allocated nor counted down.
func TestArbitraryResponsesEnd(t *testing.T) {
	random := rand.New(rand.NewPCG(7, 8))
	for range 20000 {
		result, _ := resultOf([]byte(randomText(random, 40)))
		membersOf(result)
	}
	for _, packed := range []string{"\xdd\xff\xff\xff\xff", "\xdf\xff\xff\xff\xff", "\xdb\xff\xff\xff\xff", "\x81\x01\x01", "\xc1"} {
		if got, err := unpackAll([]byte(packed)); err == nil {
			t.Errorf("%x gives %#v", packed, got)
		}
	}
}

func responses(values ...object) (packed []byte) {
	for _, value := range values {
		packed = pack(packed, value)
	}
	return packed
}

var accepted = object{"Seq": 0, "Error": ""}

func TestTheFirstErrorOfTheAgentCounts(t *testing.T) {
	refused := func(message string) object { return object{"Seq": 1, "Error": message} }
	for want, packed := range map[string][]byte{
		"Invalid authentication token": responses(accepted, refused("Invalid authentication token"), refused("Authentication required")),
		"failed to join":               responses(accepted, accepted, refused("failed to join\n\n"), object{"Num": 0}),
		"incomplete":                   responses(accepted, accepted),
	} {
		if _, err := resultOf(packed); err == nil || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestMembersAreUnknownWithoutAList(t *testing.T) {
	result, err := resultOf(responses(accepted, accepted, accepted))
	if err != nil {
		t.Fatal(err)
	}
	if members, err := membersOf(result); err == nil {
		t.Errorf("got %v", members)
	}
}

// Serf sends an IPv4 address in 4 or in 16 bytes.
func TestMemberAddresses(t *testing.T) {
	for address, want := range map[string]string{
		"\x0a\x00\x00\x02":              "10.0.0.2:7946",
		string(net.ParseIP("10.0.0.3")): "10.0.0.3:7946",
		string(net.ParseIP("fd00::1")):  "[fd00::1]:7946",
	} {
		got, err := membersOf(object{"Members": []any{object{"Name": "a", "Addr": address, "Port": 7946, "Status": "left"}}})
		if err != nil || !reflect.DeepEqual(got, []member{{"a", want, "left", map[string]string{}}}) {
			t.Errorf("got %v and %v, want %s", got, err, want)
		}
	}
}
