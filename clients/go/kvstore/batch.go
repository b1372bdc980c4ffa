package kvstore

import (
	"context"
	"errors"

	"kvstore/kvstorepb"
)

const batchGetMax = 1_000

// BatchGet reads many keys at once. Those that are not there are not in the map.
func (c *Client) BatchGet(ctx context.Context, keys []string) (map[string]*Entry, error) {
	read := batchRead{entries: make(map[string]*Entry, len(keys))}
	for count := batchGetMax; len(keys) > 0; {
		if count > len(keys) {
			count = len(keys)
		}
		request := &kvstorepb.BatchGetRequest{Namespace: c.namespace, Keys: keys[:count], Consistency: c.consistency}
		isRefused := false
		var unread []string
		err := c.call(ctx, false, func(ctx context.Context, api kvstorepb.KVStoreClient) error {
			reply, err := api.BatchGet(ctx, request)
			isRefused = err != nil && errors.Is(errorOf(err), errInvalid)
			if err == nil {
				unread, err = read.record(reply)
			}
			return err
		})
		// The store limits the size of an answer, which only it knows.
		if isRefused && count > 1 {
			count /= 2
			continue
		}
		if err != nil {
			return nil, err
		}
		keys = keys[count:]
		if len(unread) > 0 {
			keys = append(unread, keys...)
		}
	}
	// An answer with several entries has no large values.
	for _, key := range read.large {
		entry, err := c.Get(ctx, key)
		if err == nil {
			read.entries[key] = entry
		} else if !errors.Is(err, ErrNotFound) {
			return nil, err
		}
	}
	return read.entries, nil
}

type batchRead struct {
	entries map[string]*Entry
	// The keys whose values the answers have left out.
	large []string
}

// record returns the keys to ask for again, or an error if that would be all of them.
func (r *batchRead) record(reply *kvstorepb.BatchGetResponse) ([]string, error) {
	var unread []string
	for _, result := range reply.Results {
		switch {
		case result.OmittedBytes != nil:
			r.large = append(r.large, result.Key)
		case result.Status == "ok":
			r.entries[result.Key] = entryOf(result)
		case result.GetCode() != ErrNotFound.Code:
			unread = append(unread, result.Key)
			err := &Error{Code: result.GetCode(), Message: result.GetDetail()}
			if !err.Retryable() || len(unread) == len(reply.Results) {
				return nil, err
			}
		}
	}
	return unread, nil
}
