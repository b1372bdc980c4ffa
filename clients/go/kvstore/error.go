package kvstore

import (
	"fmt"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
)

// Error is why a call failed, by its code in the store's table of errors.
type Error struct {
	Code    string
	Message string
	// Index is the name of the unique index that refused the write, with UNIQUE_VIOLATION.
	Index string
	// Reason is the cause, if the code has several. CONDITION_FAILED has "mismatch" if a condition does not hold, and
	// reasons such as "lease-full" otherwise.
	Reason string
	// The store may have done what it was asked.
	isUnknown bool
	// One gateway serves another store. The others may serve the right one.
	isOfOneGateway bool
	// The primary has changed since the first try, so no retry can find out whether that was applied.
	isPromoted bool
	// The error comes from a proxy, the connection or the token function, not from the store.
	isForeign bool
	// How long the answer asks the client to wait.
	retryAfter time.Duration
	cause      error
}

// To compare with, by errors.Is.
var (
	ErrNotFound        = &Error{Code: "KEY_NOT_FOUND"}
	ErrConditionFailed = &Error{Code: "CONDITION_FAILED"}
	ErrQuotaExceeded   = &Error{Code: "QUOTA_EXCEEDED"}
	ErrUniqueViolation = &Error{Code: "UNIQUE_VIOLATION"}
	ErrWrongStore      = &Error{Code: "WRONG_STORE"}
	ErrCommitUnknown   = &Error{Code: "COMMIT_UNKNOWN"}
	errCompacted       = &Error{Code: "REVISION_COMPACTED"}
	errInvalid         = &Error{Code: "INVALID_ARGUMENT"}
)

func invalid(format string, arguments ...interface{}) *Error {
	return &Error{Code: errInvalid.Code, Message: fmt.Sprintf(format, arguments...)}
}

func (e *Error) Error() string { return e.Code + ": " + e.Message }

// Unwrap returns the error of encoding/json when a value could not be decoded, and context.Canceled for a cancelled
// write that may have been applied.
func (e *Error) Unwrap() error { return e.cause }

// Is compares codes.
func (e *Error) Is(other error) bool {
	wanted, ok := other.(*Error)
	return ok && wanted.Code == e.Code
}

// Retryable says that the same call may succeed later.
func (e *Error) Retryable() bool {
	switch e.Code {
	case "NO_LEADER", "NOT_PRIMARY", "UNAVAILABLE", "OVERLOADED", "RATE_LIMITED", "DEADLINE_EXCEEDED", "COMMIT_UNKNOWN":
		return true
	}
	return e.isOfOneGateway
}

// isRemembered is true of an outcome that the store keeps under the idempotency key, and so of every try of the write.
func (e *Error) isRemembered() bool {
	switch e.Code {
	case "CONDITION_FAILED", "KEY_NOT_FOUND", "UNIQUE_VIOLATION", "IDEMPOTENCY_CONFLICT":
		return true
	}
	return false
}

func errorOf(err error) *Error {
	if err == nil {
		return nil
	}
	if own, ok := err.(*Error); ok {
		return own
	}
	answer, _ := status.FromError(err)
	code := reasonOf(answer)
	if code == "" {
		return foreignError(answer)
	}
	return &Error{
		Code:       code,
		Message:    answer.Message(),
		Index:      metadataOf(answer, "index"),
		Reason:     metadataOf(answer, "reason"),
		isUnknown:  code == "COMMIT_UNKNOWN" || code == "INTERNAL",
		isPromoted: metadataOf(answer, "promoted") == "true",
		retryAfter: retryDelayOf(answer),
	}
}

func foreignError(answer *status.Status) *Error {
	err := &Error{Code: "INTERNAL", Message: answer.Message(), retryAfter: retryDelayOf(answer)}
	// Only the text tells a message that gRPC cannot carry from the failure of a proxy.
	if strings.Contains(err.Message, "error while marshaling") || strings.Contains(err.Message, "larger than max") {
		return err
	}
	err.isForeign = true
	switch answer.Code() {
	// Internal is a stream that was reset, and Unknown an HTTP status such as 408 or 500.
	case codes.Unavailable, codes.Internal, codes.Unknown:
		err.Code, err.isUnknown = "UNAVAILABLE", true
	case codes.DeadlineExceeded:
		err.Code, err.isUnknown = "DEADLINE_EXCEEDED", true
	case codes.Canceled:
		err.Code, err.isUnknown = "CANCELLED", true
	case codes.ResourceExhausted:
		err.Code = "RATE_LIMITED"
	}
	return err
}

// The fields of google.rpc.ErrorInfo, of an entry of its map, and of google.rpc.RetryInfo.
const (
	reasonField, metadataField = 1, 3
	keyField, valueField       = 1, 2
	delayField                 = 1
)

func reasonOf(answer *status.Status) string {
	return stringField(detailOf(answer, "ErrorInfo"), reasonField)
}

func metadataOf(answer *status.Status, key string) string {
	for _, entry := range fieldsOf(detailOf(answer, "ErrorInfo"), metadataField) {
		if stringField(entry, keyField) == key {
			return stringField(entry, valueField)
		}
	}
	return ""
}

func retryDelayOf(answer *status.Status) time.Duration {
	var delay durationpb.Duration
	fields := fieldsOf(detailOf(answer, "RetryInfo"), delayField)
	if len(fields) == 0 || proto.Unmarshal(fields[0], &delay) != nil {
		return 0
	}
	return delay.AsDuration()
}

func detailOf(answer *status.Status, name string) []byte {
	for _, detail := range answer.Proto().GetDetails() {
		if detail.TypeUrl == "type.googleapis.com/google.rpc."+name {
			return detail.Value
		}
	}
	return nil
}

func stringField(message []byte, number protowire.Number) string {
	if fields := fieldsOf(message, number); len(fields) > 0 {
		return string(fields[0])
	}
	return ""
}

// fieldsOf reads a message whose fields are all strings or messages.
func fieldsOf(message []byte, wanted protowire.Number) (fields [][]byte) {
	for {
		number, kind, tagLength := protowire.ConsumeTag(message)
		if tagLength < 0 || kind != protowire.BytesType {
			return fields
		}
		field, length := protowire.ConsumeBytes(message[tagLength:])
		if length < 0 {
			return fields
		}
		if number == wanted {
			fields = append(fields, field)
		}
		message = message[tagLength+length:]
	}
}
