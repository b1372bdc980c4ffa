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
	// The store may have done what it was asked.
	isUnknown bool
	// One gateway serves another store. The others may serve the right one.
	isOfOneGateway bool
	cause          error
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
		return &Error{Code: code, Message: answer.Message(), isUnknown: code == "COMMIT_UNKNOWN"}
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

// Of the google.rpc.ErrorInfo, which has it as its first field.
func reasonOf(answer *status.Status) string {
	for _, detail := range answer.Proto().GetDetails() {
		if detail.TypeUrl != "type.googleapis.com/google.rpc.ErrorInfo" {
			continue
		}
		number, kind, length := protowire.ConsumeTag(detail.Value)
		if length > 0 && number == 1 && kind == protowire.BytesType {
			reason, _ := protowire.ConsumeString(detail.Value[length:])
			return reason
		}
	}
	return ""
}
