package kvstore

import (
	"encoding/json"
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
