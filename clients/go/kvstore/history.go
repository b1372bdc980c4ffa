package kvstore

import (
	"context"
	"time"

	"kvstore/kvstorepb"
)

const historyPageMax = 1_000

// Version is one write or removal in the history of a key. A value above 320 KiB is left out, and Omitted has its size.
type Version struct {
	Entry
	Time time.Time
	// Removed is "delete" or "expire" if the key was removed at this revision.
	Removed string
	// Author is the caller that wrote, or the store's own work in parentheses, such as "(expiry)". It is empty without a login,
	// or if the reader may not see it.
	Author  string
	Message string
}

// History reads the newest versions of a key that the store has kept, the newest first.
func (c *Client) History(ctx context.Context, key string, limit int) ([]Version, error) {
	if limit < 1 {
		return nil, invalid("the limit is %d: ask for at least one version", limit)
	}
	var versions []Version
	for cursor := ""; ; {
		count := limit - len(versions)
		if count > historyPageMax {
			count = historyPageMax
		}
		request := &kvstorepb.HistoryRequest{Namespace: c.namespace, Key: key, Limit: uint32(count), Cursor: cursor, Consistency: c.consistency}
		var reply *kvstorepb.HistoryResponse
		err := c.call(ctx, false, func(ctx context.Context, api kvstorepb.KVStoreClient) (err error) {
			reply, err = api.History(ctx, request)
			return err
		})
		if err != nil {
			return nil, err
		}
		for _, entry := range reply.Entries {
			versions = append(versions, versionOf(entry))
		}
		if cursor = reply.GetNextCursor(); cursor == "" || len(versions) >= limit {
			return versions, nil
		}
	}
}

func versionOf(from *kvstorepb.Entry) Version {
	entry := entryOf(from)
	entry.Omitted = from.GetOmittedBytes()
	return Version{
		Entry:   *entry,
		Time:    from.GetUpdatedAt().AsTime(),
		Removed: from.GetRemoved(),
		Author:  from.GetAuthor(),
		Message: from.GetMessage(),
	}
}
