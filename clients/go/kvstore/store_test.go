package kvstore

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"

	"kvstore/kvstorepb"
)

// The node with a token is another store. It refuses a call for this one before it asks for the token.
func withUnrelated(t *testing.T) *Client {
	unrelated := os.Getenv("KVSTORE_GRPC_WITH_TOKEN")
	if unrelated == "" {
		t.Skip("KVSTORE_GRPC_WITH_TOKEN is not set")
	}
	return connect(t, unrelated)
}

func TestNothingIsSentToUnrelatedStores(t *testing.T) {
	client, ctx := withUnrelated(t), context.Background()
	if err := client.Put(ctx, "k", "v"); !errors.Is(err, ErrWrongStore) {
		t.Error(err)
	}
	watcher := client.Watch(ctx, "k")
	if _, isOpen := <-watcher.Events(); isOpen || !errors.Is(watcher.Err(), ErrWrongStore) {
		t.Error(watcher.Err())
	}
}

func TestUnrelatedStoreThatWasDownAtFirstIsAvoided(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	for _, use := range []func(*Client) error{
		func(client *Client) error { return client.Put(ctx, "k", "v") },
		func(client *Client) error {
			watcher := client.Watch(ctx, "k")
			<-watcher.Ready()
			return watcher.Err()
		},
	} {
		client := withUnrelated(t)
		store := client.gateways.store
		must(t, store.decide([][]string{nil, store.askAll(ctx)[1]}))
		must(t, use(client))
		if len(store.warnings) != 1 {
			t.Error(store.warnings)
		}
	}
}

func TestWatchDoesNotResumeInAnotherStore(t *testing.T) {
	watcher := &Watcher{events: make(chan Event), ready: make(chan struct{}), store: "0000000000001"}
	watcher.run(context.Background(), connect(t), &kvstorepb.WatchRequest{Prefix: "k"})
	if errorOf(watcher.Err()).Code != "REVISION_COMPACTED" {
		t.Error(watcher.Err())
	}
}

func TestRegionsAreRelatedThroughOthers(t *testing.T) {
	store := connect(t, "127.0.0.1:1", "127.0.0.1:1").gateways.store
	must(t, store.decide([][]string{{"a"}, {"c", "b"}, {"b", "a"}}))
	if refusal := store.refused(0, []string{"d", "c"}); refusal != nil || len(store.ids) != 4 {
		t.Error(refusal, store.ids)
	}
}

func TestNewStoreIsAcceptedWhenAllEndpointsServeIt(t *testing.T) {
	store := connect(t, "127.0.0.1:1").gateways.store
	must(t, store.decide([][]string{{"a"}, {"a"}}))
	first := store.refused(0, []string{"b"})
	store.served()
	second, third := store.refused(1, []string{"b"}), store.refused(0, []string{"b"})
	if first == nil || second == nil || third != nil || strings.Join(store.ids, ",") != "b" {
		t.Error(first, second, third, store.ids)
	}
}
