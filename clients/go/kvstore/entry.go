package kvstore

import (
	"bytes"
	"encoding/json"
	"reflect"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"kvstore/kvstorepb"
)

// Entry is a key with what it has.
type Entry struct {
	Key         string
	Value       []byte
	ContentType string
	Tags        map[string]string
	// Version counts the writes of the key since it was made.
	Version uint64
	// Revision is that of the last write: WithIfRevision compares it.
	Revision uint64
	// ExpiresAt is zero when the key does not expire.
	ExpiresAt time.Time
	// Omitted is only set in a history or a watch. In a watch, it is the size of a large value that was replaced, and dropped from history, before it could be
	// read. Value is nil then.
	Omitted uint64
}

// Decode reads the value as JSON, and skips a byte-order mark. The error names the key, and wraps that of encoding/json.
// In an interface{}, a number that a float64 would round is a json.Number, which Put writes back exactly.
func (e *Entry) Decode(target interface{}) error {
	cause := unmarshalExactly(bytes.TrimPrefix(e.Value, []byte("\ufeff")), target)
	if cause == nil {
		return nil
	}
	err := invalid("the value of %q cannot be decoded as JSON: %v", e.Key, cause)
	err.cause = cause
	return err
}

func (e *Entry) String() string { return string(e.Value) }

// What answers have in common.
type stored interface {
	GetKey() string
	GetValue() []byte
	GetContentType() string
	GetTags() map[string]string
	GetVersion() uint64
	GetModRevision() uint64
	GetExpiresAt() *timestamppb.Timestamp
}

func entryOf(from stored) *Entry {
	entry := &Entry{
		Key:         from.GetKey(),
		Value:       from.GetValue(),
		ContentType: from.GetContentType(),
		Tags:        from.GetTags(),
		Version:     from.GetVersion(),
		Revision:    from.GetModRevision(),
	}
	if end := from.GetExpiresAt(); end != nil {
		entry.ExpiresAt = end.AsTime()
	}
	return entry
}

// PutOption is for Put, of a client and of a transaction. A later one overrides an earlier one of its kind.
type PutOption func(*write) error

type write struct {
	value       []byte
	contentType string
	ttlSeconds  int64
	tags        map[string]string
	ifRevision  *uint64
}

// WithTTL expires the key after a time. gRPC carries whole seconds, so it is rounded up: a key never expires early. Less than a
// millisecond is refused, as that is a number without its unit: WithTTL(60).
func WithTTL(ttl time.Duration) PutOption {
	return func(w *write) error {
		if ttl < time.Millisecond {
			return invalid("a time to live of %v is too short: write it like time.Minute, or leave WithTTL out for none", ttl)
		}
		w.ttlSeconds = int64((ttl-1)/time.Second) + 1
		return nil
	}
}

// WithTags stores words beside the value.
func WithTags(tags map[string]string) PutOption {
	return func(w *write) error {
		w.tags = make(map[string]string, len(tags))
		for name, text := range tags {
			w.tags[name] = text
		}
		return nil
	}
}

// WithIfRevision only writes when the key is as it was read; 0: when it is not there. The error is ErrConditionFailed otherwise.
func WithIfRevision(revision uint64) PutOption {
	return func(w *write) error {
		w.ifRevision = &revision
		return nil
	}
}

func writeOf(value interface{}, options []PutOption) (*write, error) {
	w := &write{}
	switch value := value.(type) {
	case []byte:
		w.value, w.contentType = value, "application/octet-stream"
	case string:
		w.value, w.contentType = []byte(value), "text/plain"
	default:
		text, err := json.Marshal(value)
		if err != nil {
			return nil, err
		}
		if string(text) == "{}" && hidesItsFields(value) {
			return nil, invalid("a %T has no exported fields, and would be stored as {}: pass its bytes or a string", value)
		}
		w.value, w.contentType = text, "application/json"
	}
	for _, option := range options {
		if option == nil {
			return nil, invalid("an option is nil")
		}
		if err := option(w); err != nil {
			return nil, err
		}
	}
	return w, nil
}

// hidesItsFields is true of a struct whose content encoding/json cannot see, such as a bytes.Buffer, a file or an error.
func hidesItsFields(value interface{}) bool {
	if _, encodesItself := value.(json.Marshaler); encodesItself {
		return false
	}
	content := reflect.Indirect(reflect.ValueOf(value))
	return content.Kind() == reflect.Struct && !content.IsZero() && !hasExportedField(content.Type())
}

func hasExportedField(of reflect.Type) bool {
	for i := 0; i < of.NumField(); i++ {
		// The fields of an embedded struct count as its own.
		if field := of.Field(i); field.PkgPath == "" || field.Anonymous && field.Type.Kind() == reflect.Struct && hasExportedField(field.Type) {
			return true
		}
	}
	return false
}

func (w *write) conditions() *kvstorepb.Conditions {
	if w.ifRevision == nil {
		return nil
	}
	if *w.ifRevision == 0 {
		exists := false
		return &kvstorepb.Conditions{Exists: &exists}
	}
	return &kvstorepb.Conditions{ModRevisionIn: []uint64{*w.ifRevision}}
}
