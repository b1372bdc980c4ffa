package kvstore

import (
	"context"
	"errors"
	"testing"

	"kvstore/kvstorepb"
)

// A misspelled option or field does not compile, so these are the slips that Go can make.
func TestAnOptionOrGuardWithoutAValueIsRefused(t *testing.T) {
	client, ctx := connect(t), context.Background()
	must(t, client.Put(ctx, "a", "kept"))
	unnamed := client.Namespace("")
	watcher := unnamed.Watch(ctx, "")
	<-watcher.Ready()
	slips := map[string]error{"Delete in an empty namespace": unnamed.Delete(ctx, "a"), "Watch of an empty namespace": watcher.Err()}
	for name, option := range map[string]PutOption{
		"a nil option":           nil,
		"WithTTL(0)":             WithTTL(0),
		"a tag without its name": WithTags(map[string]string{"": "text"}),
	} {
		slips["Put with "+name] = client.Put(ctx, "a", 1, option)
		change := client.NewTransaction()
		change.Put("a", 1, option)
		change.Delete("b")
		slips["a transaction with "+name] = change.Commit(ctx)
	}
	api, namespace, none, empty := client.API(), client.namespace, &kvstorepb.Conditions{}, ""
	failure := func(_ interface{}, err error) error {
		if err == nil {
			return nil
		}
		return errorOf(err)
	}
	operation := &kvstorepb.TransactionOperation{Type: kvstorepb.OperationType_DELETE, Key: "a", Conditions: []*kvstorepb.OperationCondition{{}}}
	for name, err := range map[string]error{
		"Put":          failure(api.Put(ctx, &kvstorepb.PutRequest{Namespace: namespace, Key: "a", Conditions: none})),
		"Delete":       failure(api.Delete(ctx, &kvstorepb.DeleteRequest{Namespace: namespace, Key: "a", Conditions: none})),
		"Patch":        failure(api.Patch(ctx, &kvstorepb.PatchRequest{Namespace: namespace, Key: "a", Patch: "{}", Conditions: none})),
		"SetTtl":       failure(api.SetTtl(ctx, &kvstorepb.SetTtlRequest{Namespace: namespace, Key: "a", TtlSeconds: 1, Conditions: none})),
		"Transaction":  failure(api.Transaction(ctx, &kvstorepb.TransactionRequest{Namespace: namespace, Operations: []*kvstorepb.TransactionOperation{operation}})),
		"DeleteRange":  failure(api.DeleteRange(ctx, &kvstorepb.DeleteRangeRequest{Namespace: namespace})),
		"SeriesDelete": failure(api.SeriesDelete(ctx, &kvstorepb.SeriesDeleteRequest{Namespace: namespace, Name: "s", To: &empty})),
	} {
		slips["API()."+name] = err
	}
	for name, err := range slips {
		if !errors.Is(err, errInvalid) {
			t.Error(name, err)
		}
	}
	// The revision of an entry that was never read is a condition too.
	if err := client.Put(ctx, "a", 1, WithIfRevision(Entry{}.Revision)); !errors.Is(err, ErrConditionFailed) {
		t.Error(err)
	}
	if entry, err := client.Get(ctx, "a"); err != nil || entry.Version != 1 {
		t.Error(entry, err)
	}
}
