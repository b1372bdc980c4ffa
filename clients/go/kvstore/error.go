package kvstore

import (
	"fmt"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protowire"
)

// Error is why a call failed, by its code in the store's table of errors.
type Error struct {
	Code    string
	Message string
	// Index is the name of the unique index that refused the write, with UNIQUE_VIOLATION.
	Index string
	// The store may have done what it was asked.
	isUnknown bool
	// One gateway serves another store. The others may serve the right one.
	isOfOneGateway bool
	// The primary has changed since the first try, so no retry can find out whether that was applied.
	isPromoted bool
	cause      error
}

// To compare with, by errors.Is.
var (
	ErrNotFound        = &Error{Code: "KEY_NOT_FOUND"}
	ErrConditionFailed = &Error{Code: "CONDITION_FAILED"}
	ErrQuotaExceeded   = &Error{Code: "QUOTA_EXCEEDED"}
	ErrUniqueViolation = &Error{Code: "UNIQUE_VIOLATION"}
	ErrWrongStore      = &Error{Code: "WRONG_STORE"}
	errCompacted       = &Error{Code: "REVISION_COMPACTED"}
	errInvalid         = &Error{Code: "INVALID_ARGUMENT"}
)

func invalid(format string, arguments ...interface{}) *Error {
	return &Error{Code: errInvalid.Code, Message: fmt.Sprintf(format, arguments...)}
}

func (e *Error) Error() string { return e.Code + ": " + e.Message }

// Unwrap returns the error of encoding/json when a value could not be decoded.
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

func errorOf(err error) *Error {
	if err == nil {
		return nil
	}
	if own, ok := err.(*Error); ok {
		return own
	}
	answer, _ := status.FromError(err)
	if code := reasonOf(answer); code != "" {
		isPromoted := metadataOf(answer, "promoted") == "true"
		return &Error{Code: code, Message: answer.Message(), Index: metadataOf(answer, "index"), isUnknown: code == "COMMIT_UNKNOWN", isPromoted: isPromoted}
	}
	// Nothing of the store: the connection is lost, or the time is over.
	code := "INTERNAL"
	switch answer.Code() {
	case codes.Unavailable:
		code = "UNAVAILABLE"
	case codes.DeadlineExceeded:
		code = "DEADLINE_EXCEEDED"
	case codes.Canceled:
		code = "CANCELLED"
	}
	return &Error{Code: code, Message: answer.Message(), isUnknown: true}
}

// The fields of google.rpc.ErrorInfo, and of an entry of its map.
const (
	reasonField, metadataField = 1, 3
	keyField, valueField       = 1, 2
)

func reasonOf(answer *status.Status) string {
	return stringField(errorInfoOf(answer), reasonField)
}

func metadataOf(answer *status.Status, key string) string {
	for _, entry := range fieldsOf(errorInfoOf(answer), metadataField) {
		if stringField(entry, keyField) == key {
			return stringField(entry, valueField)
		}
	}
	return ""
}

func errorInfoOf(answer *status.Status) []byte {
	for _, detail := range answer.Proto().GetDetails() {
		if detail.TypeUrl == "type.googleapis.com/google.rpc.ErrorInfo" {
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
