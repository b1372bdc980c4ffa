package kvstore

import (
	"context"
	"regexp"
	"strconv"
	"time"

	"google.golang.org/grpc/metadata"

	"kvstore/kvstorepb"
)

// call retries until the store gives a final answer or the context ends.
//
// Invariant: after a try that may have been applied, only an outcome that the idempotency key remembers is final. Any other
// error says nothing about that try, so the call ends as COMMIT_UNKNOWN.
func (c *Client) call(
	ctx context.Context,
	writes bool,
	try func(context.Context, kvstorepb.KVStoreClient) error,
) error {
	if c.err != nil {
		return c.err
	}
	if ctx.Err() == context.Canceled {
		return ctx.Err()
	}
	if _, has := ctx.Deadline(); !has {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, defaultTimeout)
		defer cancel()
	}
	// When the first try began that may have been applied. Later ones say their age, because regions do not share
	// idempotency keys: one that was promoted since then refuses the write.
	var unknownSince time.Time
	var wrongStore *Error
	deadline, _ := ctx.Deadline()
	if store := c.gateways.store; store != nil {
		// Why not within the first try: that has only a part of the time.
		if err := store.survey(ctx); err != nil {
			return err
		}
	}
	for pause := pauseMin; ; pause = longer(pause) {
		api, gateway := c.gateways.pick()
		tryContext, cancel := context.WithTimeout(ctx, c.gateways.timeOfTry(ctx))
		triedAt := time.Now()
		if !unknownSince.IsZero() {
			age := strconv.FormatInt(triedAt.Sub(unknownSince).Milliseconds()+1, 10)
			tryContext = metadata.AppendToOutgoingContext(tryContext, "kv-retry-age", age)
		}
		var requests delivery
		err := errorOf(try(context.WithValue(tryContext, deliveryKey{}, &requests), api))
		cancel()
		if err == nil {
			return nil
		}
		if err.isPromoted || err.isRemembered() {
			return err
		}
		if err.isOfOneGateway {
			wrongStore = err
		}
		if writes && err.isUnknown && !requests.isUnsent() && unknownSince.IsZero() {
			unknownSince = triedAt
		}
		if err.Retryable() && ctx.Err() != context.Canceled {
			c.gateways.failed(gateway)
			wait := c.gateways.pauseAfter(err, pause)
			isLimitTooLong := wait > pause && wait >= time.Until(deadline)
			if !isLimitTooLong && sleep(ctx, wait) {
				continue
			}
		}
		if ctx.Err() == context.Canceled {
			if unknownSince.IsZero() {
				return ctx.Err()
			}
			return &Error{Code: ErrCommitUnknown.Code, Message: mayBeApplied + ctx.Err().Error(), cause: ctx.Err()}
		}
		if !unknownSince.IsZero() {
			return commitUnknown(err)
		}
		// A gateway that is down must not hide why another one is not used.
		if wrongStore != nil && (err.Code == "UNAVAILABLE" || err.Code == "DEADLINE_EXCEEDED") {
			return wrongStore
		}
		return err
	}
}

const mayBeApplied = "the write may have been applied. The last attempt failed with: "

// unchangedClaim is true of one try, but not of those before it.
var unchangedClaim = regexp.MustCompile(`^Nothing was (changed|written)[.:,] ?|[.,:;] (and |so )?[Nn]othing was (changed|written)`)

func commitUnknown(last *Error) *Error {
	cause := last.Code + ": " + unchangedClaim.ReplaceAllString(last.Message, "")
	return &Error{Code: ErrCommitUnknown.Code, Message: mayBeApplied + cause}
}

// pauseAfter is at least the time that a rate limit asks for, unless there is another gateway: each has its own limit.
func (g *gateways) pauseAfter(err *Error, backoff time.Duration) time.Duration {
	if err.Code == "RATE_LIMITED" && len(g.connections) == 1 && err.retryAfter > backoff {
		return err.retryAfter
	}
	return backoff
}

// sleep returns false if the context ends first.
func sleep(ctx context.Context, pause time.Duration) bool {
	timer := time.NewTimer(pause)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}
