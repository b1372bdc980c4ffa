// Package kvstore is the client of KVStore for Go.
//
// A call that was not answered is retried, at another gateway if there is one, until its context ends, or for 10 seconds when
// the context has no deadline. Each write has an idempotency key, so it is applied once.
package kvstore

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"

	"kvstore/kvstorepb"
)

const (
	defaultTimeout = 10 * time.Second
	// A gateway that is paused does not answer: a try at one of several takes a part of the time.
	shareOfTry = 3
	tryMin     = 500 * time.Millisecond
	pauseMin   = 10 * time.Millisecond
	pauseMax   = 500 * time.Millisecond
	messageMax = 24 << 20
	// What a call sends has a second more for so many bytes, if its context has no deadline.
	bytesPerSecond = 256 << 10
)

// Client may be used by several goroutines at once.
type Client struct {
	gateways    *gateways
	namespace   string
	consistency kvstorepb.Consistency
	message     string
	// Fails every call, if it is set.
	err error
}

type gateways struct {
	connections []*grpc.ClientConn
	// Counts up when one fails.
	current uint32
	// Nil with one gateway.
	store *expectedStore
}

// NewClient takes the gRPC addresses of one or more gateways. Without options, or with WithToken alone, the
// connections are not encrypted.
func NewClient(endpoints []string, options ...grpc.DialOption) (*Client, error) {
	if err := checkArguments(endpoints, options); err != nil {
		return nil, err
	}
	if saysNothingOfTLS(options) {
		options = append([]grpc.DialOption{grpc.WithInsecure()}, options...)
	}
	size := grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(messageMax))
	options = append([]grpc.DialOption{size, keepAlive}, options...)
	options = append(options, grpc.WithChainUnaryInterceptor(recordDelivery))
	client := &Client{gateways: &gateways{}}
	for _, endpoint := range endpoints {
		connection, err := grpc.Dial(endpoint, options...)
		if err != nil {
			client.Close()
			return nil, err
		}
		client.gateways.connections = append(client.gateways.connections, connection)
	}
	if len(endpoints) > 1 {
		client.gateways.store = newExpectedStore(client.gateways.connections)
	}
	return client, nil
}

func checkArguments(endpoints []string, options []grpc.DialOption) error {
	if len(endpoints) == 0 {
		return invalid("at least one gateway is needed")
	}
	for _, endpoint := range endpoints {
		if endpoint == "" || strings.HasPrefix(endpoint, "http://") || strings.HasPrefix(endpoint, "https://") {
			if strings.ContainsAny(endpoint, "@?#") {
				return invalid("a URL with credentials or a query is not a gRPC address: write HOST:PORT")
			}
			return invalid("%q is not a gRPC address: write HOST:PORT", endpoint)
		}
	}
	for _, option := range options {
		if option == nil {
			return invalid("an option is nil, or WithToken was given nil")
		}
	}
	return nil
}

// Close ends the connections, and the watches.
func (c *Client) Close() error {
	var first error
	for _, connection := range c.gateways.connections {
		if err := connection.Close(); err != nil && first == nil {
			first = err
		}
	}
	return first
}

// Namespace is the same store with other keys. With an empty name, every call fails.
func (c *Client) Namespace(name string) *Client {
	client := *c
	client.namespace, client.err = name, nil
	if name == "" {
		// gRPC would not send it, and the call would go to the default namespace.
		client.err = invalid(`the namespace is empty: the default one is named "default"`)
	}
	return &client
}

// Eventual is the same client, whose reads and watches accept stale data. A standby serves no others.
func (c *Client) Eventual() *Client {
	client := *c
	client.consistency = kvstorepb.Consistency_EVENTUAL
	return &client
}

// WithMessage is the same client, whose puts, deletes and transactions store a message of up to 1,024 bytes with their
// revisions. History shows it.
func (c *Client) WithMessage(message string) *Client {
	client := *c
	client.message = message
	return &client
}

// API has every operation of the store, without retries.
func (c *Client) API() kvstorepb.KVStoreClient {
	api, _ := c.gateways.pick()
	return api
}

// Put writes a key. Bytes and strings are stored as they are, anything else as JSON. A value has at most 16 MiB.
func (c *Client) Put(ctx context.Context, key string, value interface{}, options ...PutOption) error {
	write, err := writeOf(value, options)
	if err != nil {
		return err
	}
	request := &kvstorepb.PutRequest{
		Namespace:      c.namespace,
		Key:            key,
		Value:          write.value,
		ContentType:    write.contentType,
		TtlSeconds:     write.ttlSeconds,
		Tags:           write.tags,
		Conditions:     write.conditions(),
		IdempotencyKey: onceWithin(ctx),
		Message:        c.message,
	}
	if seconds := len(write.value) / bytesPerSecond; seconds > 0 {
		if _, has := ctx.Deadline(); !has {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, defaultTimeout+time.Duration(seconds)*time.Second)
			defer cancel()
		}
	}
	return c.call(ctx, true, func(ctx context.Context, api kvstorepb.KVStoreClient) error {
		_, err := api.Put(ctx, request)
		return err
	})
}

// Get reads a key. The error is ErrNotFound when there is none.
func (c *Client) Get(ctx context.Context, key string) (*Entry, error) {
	request := &kvstorepb.GetRequest{Namespace: c.namespace, Key: key, Consistency: c.consistency}
	var reply *kvstorepb.GetResponse
	err := c.call(ctx, false, func(ctx context.Context, api kvstorepb.KVStoreClient) (err error) {
		reply, err = api.Get(ctx, request)
		return err
	})
	if err != nil {
		return nil, err
	}
	return entryOf(reply), nil
}

// Delete succeeds whether or not the key was there.
func (c *Client) Delete(ctx context.Context, key string) error {
	request := &kvstorepb.DeleteRequest{
		Namespace:      c.namespace,
		Key:            key,
		IdempotencyKey: onceWithin(ctx),
		Message:        c.message,
	}
	return c.call(ctx, true, func(ctx context.Context, api kvstorepb.KVStoreClient) error {
		_, err := api.Delete(ctx, request)
		return err
	})
}

// version reads the value that a key had at a revision. The error is ErrNotFound when history no longer has it.
func (c *Client) version(ctx context.Context, key string, revision uint64) ([]byte, error) {
	// Why the present first: history may begin after a version that is still the newest one.
	for _, at := range []uint64{0, revision} {
		request := &kvstorepb.GetRequest{Namespace: c.namespace, Key: key, Revision: at, Consistency: c.consistency}
		var reply *kvstorepb.GetResponse
		err := c.call(ctx, false, func(ctx context.Context, api kvstorepb.KVStoreClient) (err error) {
			reply, err = api.Get(ctx, request)
			return err
		})
		if err == nil && reply.ModRevision == revision {
			return reply.Value, nil
		}
		if err != nil && !errors.Is(err, ErrNotFound) && !errors.Is(err, errCompacted) {
			return nil, err
		}
	}
	return nil, ErrNotFound
}

func (g *gateways) pick() (kvstorepb.KVStoreClient, uint32) {
	current := atomic.LoadUint32(&g.current)
	if g.store == nil {
		return kvstorepb.NewKVStoreClient(g.connections[0]), current
	}
	return kvstorepb.NewKVStoreClient(checkedConnection{g.store, int(current) % len(g.connections)}), current
}

func (g *gateways) isClosed() bool {
	return g.connections[0].GetState() == connectivity.Shutdown
}

func (g *gateways) failed(gateway uint32) {
	atomic.CompareAndSwapUint32(&g.current, gateway, gateway+1)
}

func (g *gateways) timeOfTry(ctx context.Context) time.Duration {
	deadline, _ := ctx.Deadline()
	left := time.Until(deadline)
	if len(g.connections) == 1 {
		return left
	}
	if left/shareOfTry < tryMin {
		return tryMin
	}
	return left / shareOfTry
}

func longer(pause time.Duration) time.Duration {
	if pause*2 > pauseMax {
		return pauseMax
	}
	return pause * 2
}

// onceWithin is an idempotency key that says how long the store has to remember it: longer than the call is retried.
func onceWithin(ctx context.Context) string {
	minutes := 10
	if deadline, has := ctx.Deadline(); has {
		if left := int(time.Until(deadline)/time.Minute) + 2; left > minutes {
			minutes = left
		}
	}
	if minutes > 24*60 {
		minutes = 24 * 60
	}
	return idempotencyKey() + ";ttl=" + strconv.Itoa(minutes) + "m"
}

func idempotencyKey() string {
	var bytes [16]byte
	if _, err := rand.Read(bytes[:]); err != nil {
		panic(err)
	}
	return hex.EncodeToString(bytes[:])
}
