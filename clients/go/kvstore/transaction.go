package kvstore

import (
	"context"

	"kvstore/kvstorepb"
)

// Transaction is several changes that are made together or not at all. Nothing is sent before Commit.
type Transaction struct {
	client     *Client
	operations []*kvstorepb.TransactionOperation
	err        error
}

// NewTransaction begins one without changes.
func (c *Client) NewTransaction() *Transaction { return &Transaction{client: c} }

// Put writes a key with a copy of the value; what is wrong with the value is reported by Commit.
func (t *Transaction) Put(key string, value interface{}, options ...PutOption) {
	write, err := writeOf(value, options)
	if err != nil {
		if t.err == nil {
			t.err = err
		}
		return
	}
	operation := &kvstorepb.TransactionOperation{
		Type:        kvstorepb.OperationType_PUT,
		Key:         key,
		Value:       append([]byte(nil), write.value...),
		ContentType: write.contentType,
		TtlSeconds:  write.ttlSeconds,
		Tags:        write.tags,
	}
	if revision := write.ifRevision; revision != nil {
		condition := &kvstorepb.OperationCondition{IfRevisionMatch: revision}
		if *revision == 0 {
			exists := false
			condition = &kvstorepb.OperationCondition{IfExists: &exists}
		}
		operation.Conditions = []*kvstorepb.OperationCondition{condition}
	}
	t.operations = append(t.operations, operation)
}

// Delete removes a key.
func (t *Transaction) Delete(key string) {
	operation := &kvstorepb.TransactionOperation{Type: kvstorepb.OperationType_DELETE, Key: key}
	t.operations = append(t.operations, operation)
}

// Commit makes the changes. When a condition does not hold, none is made and the error is ErrConditionFailed.
func (t *Transaction) Commit(ctx context.Context) error {
	if t.err != nil {
		return t.err
	}
	request := &kvstorepb.TransactionRequest{
		Namespace:      t.client.namespace,
		Operations:     t.operations,
		IdempotencyKey: onceWithin(ctx),
		Message:        t.client.message,
	}
	return t.client.call(ctx, true, func(ctx context.Context, api kvstorepb.KVStoreClient) error {
		_, err := api.Transaction(ctx, request)
		return err
	})
}
