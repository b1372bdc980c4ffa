package kvstore

import (
	"encoding/json"
	"fmt"
	"math/big"
	"math/rand"
	"testing"
)

func TestLargeIntegersAreWrittenBackAsTheyWereRead(t *testing.T) {
	text := `{"ID":1234567890123456789,"Items":[{"a":-9007199254740993},1.5,9007199254740992],"N":1}`
	type base struct{ ID interface{} }
	var typed struct {
		base
		Items []interface{}
		N     interface{}
	}
	var untyped interface{}
	var members map[string]interface{}
	for _, target := range []interface{}{&typed, &untyped, &members} {
		must(t, (&Entry{Value: []byte(text)}).Decode(target))
		written, err := writeOf(target, nil)
		must(t, err)
		if string(written.value) != text {
			t.Error(string(written.value))
		}
	}
	if typed.ID != json.Number("1234567890123456789") || typed.N != 1.0 || typed.Items[2] != float64(1<<53) || members["N"] != 1.0 {
		t.Error(typed, members)
	}
}

func TestRandomNumbersAreWrittenBackExactly(t *testing.T) {
	random := rand.New(rand.NewSource(1))
	digits := func() int64 { return random.Int63() >> random.Intn(63) }
	for i := 0; i < 10000; i++ {
		text := fmt.Sprintf("%d.%de%d", digits(), digits(), random.Intn(40)-20)
		var decoded interface{}
		must(t, (&Entry{Value: []byte(text)}).Decode(&decoded))
		written, err := writeOf(decoded, nil)
		must(t, err)
		before, _ := new(big.Rat).SetString(text)
		if after, _ := new(big.Rat).SetString(string(written.value)); before.Cmp(after) != 0 {
			t.Fatal(text, string(written.value))
		}
	}
}
