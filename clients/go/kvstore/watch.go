package kvstore

import (
	"context"
	"errors"
	"io"
	"log"
	"sync"

	"kvstore/kvstorepb"
)

// Event is a change of a key. After "delete" and "expire" it has no value.
type Event struct {
	// Type is "put", "delete" or "expire".
	Type string
	Entry
}

// Watcher delivers changes in order and once. After an interruption it resumes after the last one.
type Watcher struct {
	events chan Event
	ready  chan struct{}
	err    error
	// store is the id of the store that the revisions belong to.
	store string
	// delivered counts the changes of an unfinished message, which the next stream sends again.
	delivered int
}

// Watch delivers the changes of the keys with a prefix, until its context ends.
func (c *Client) Watch(ctx context.Context, prefix string) *Watcher {
	w := &Watcher{events: make(chan Event), ready: make(chan struct{})}
	go w.run(ctx, c, &kvstorepb.WatchRequest{Namespace: c.namespace, Prefix: prefix, Consistency: c.consistency})
	return w
}

// Events is closed when the watch ends: Err says why.
func (w *Watcher) Events() <-chan Event { return w.events }

// Ready is closed when changes are followed: what is written after that is delivered. It is also closed when the watch ends
// before that.
func (w *Watcher) Ready() <-chan struct{} { return w.ready }

// Err is for after Events was closed. It is nil when the context has ended.
func (w *Watcher) Err() error { return w.err }

func (w *Watcher) run(ctx context.Context, client *Client, request *kvstorepb.WatchRequest) {
	var began sync.Once
	defer began.Do(func() { close(w.ready) })
	defer close(w.events)
	if w.err = client.err; w.err != nil {
		return
	}
	hasWarned := false
	for pause := pauseMin; ; pause = longer(pause) {
		api, gateway := client.gateways.pick()
		hasBegun := false
		err := errorOf(w.follow(ctx, client, api, request, func() {
			hasBegun, hasWarned = true, false
			pause = pauseMin
			began.Do(func() { close(w.ready) })
		}))
		if ctx.Err() != nil {
			return
		}
		// A token that was removed while the watch was open may have a successor.
		isRevoked := hasBegun && err.Code == "UNAUTHENTICATED"
		// A token function or a proxy that has worked before may recover, whatever its error.
		mayRecover := err.isForeign && request.FromRevision != nil && !client.gateways.isClosed()
		if !err.Retryable() && !isRevoked && !mayRecover {
			w.err = err
			return
		}
		if mayRecover && !err.Retryable() && !hasWarned {
			hasWarned = true
			log.Print("kvstore: a watch is interrupted, and keeps trying: ", err.Message)
		}
		client.gateways.failed(gateway)
		if !sleep(ctx, client.gateways.pauseAfter(err, pause)) {
			return
		}
	}
}

func (w *Watcher) follow(
	ctx context.Context,
	client *Client,
	api kvstorepb.KVStoreClient,
	request *kvstorepb.WatchRequest,
	answered func(),
) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := api.Watch(ctx, request)
	if err != nil {
		return err
	}
	for {
		message, err := stream.Recv()
		if err == io.EOF {
			return &Error{Code: "UNAVAILABLE", Message: "the gateway stops"}
		}
		if err != nil {
			return err
		}
		if err := w.checkStore(message.GetStore()); err != nil {
			return err
		}
		answered()
		for i, change := range message.Events {
			if i < w.delivered {
				continue
			}
			event := Event{Type: change.Type, Entry: *entryOf(change)}
			if change.OmittedBytes != nil {
				if err := complete(ctx, client, &event.Entry, *change.OmittedBytes); err != nil {
					return err
				}
			}
			// If both cases are ready, select picks either.
			if err := ctx.Err(); err != nil {
				return err
			}
			select {
			case w.events <- event:
				w.delivered++
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		w.delivered -= len(message.Events)
		revision := message.Revision
		request.FromRevision = &revision
	}
}

func (w *Watcher) checkStore(store string) error {
	if w.store == "" {
		w.store = store
	}
	if store == "" || store == w.store {
		return nil
	}
	message := "changes are missing: the watch began in the store " + w.store + ", and has reached the store " + store
	return &Error{Code: "REVISION_COMPACTED", Message: message}
}

// complete reads a value that is too large for an event.
func complete(ctx context.Context, client *Client, entry *Entry, bytes uint64) error {
	for {
		value, err := client.version(ctx, entry.Key, entry.Revision)
		if err == nil {
			entry.Value = value
			return nil
		}
		if errors.Is(err, ErrNotFound) {
			entry.Omitted = bytes
			return nil
		}
		if !errorOf(err).Retryable() || !sleep(ctx, pauseMax) {
			return err
		}
	}
}
