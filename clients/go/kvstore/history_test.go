package kvstore

import (
	"reflect"
	"testing"
)

func TestHistoryHasTheMessageOfEachWrite(t *testing.T) {
	client, ctx := connectWith(t)
	must(t, client.WithMessage("put").Put(ctx, "a", 1))
	must(t, client.Put(ctx, "a", 2))
	transaction := client.WithMessage("commit").NewTransaction()
	transaction.Put("a", 3)
	must(t, transaction.Commit(ctx))
	must(t, client.WithMessage("why").Delete(ctx, "a"))
	versions, err := client.History(ctx, "a", 10)
	must(t, err)
	var got []string
	for _, version := range versions {
		got = append(got, version.Removed+":"+version.Message)
	}
	if want := []string{"delete:why", ":commit", ":", ":put"}; !reflect.DeepEqual(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
