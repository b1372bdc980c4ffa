package kvstore

import (
	"bytes"
	"encoding/json"
	"reflect"
	"strings"
)

// 2^53 has this many digits.
const longDigits = 16

// unmarshalExactly is json.Unmarshal, except that an interface{} gets a json.Number for a number that a float64 would round.
func unmarshalExactly(text []byte, target interface{}) error {
	if !hasLongDigits(text) || !json.Valid(text) {
		return json.Unmarshal(text, target)
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	err := decoder.Decode(target)
	restoreFloats(reflect.ValueOf(target), map[pointer]bool{})
	return err
}

func hasLongDigits(text []byte) bool {
	digits := 0
	for _, char := range text {
		if char == '.' {
			continue
		}
		if char < '0' || char > '9' {
			digits = 0
		} else if digits++; digits == longDigits {
			return true
		}
	}
	return false
}

// A struct and its first field have the same address.
type pointer struct {
	address uintptr
	of      reflect.Type
}

// restoreFloats replaces each json.Number in an interface{} by a float64, unless that would round it. The target may
// have had pointers in a cycle before it was decoded into, so each is followed once.
func restoreFloats(value reflect.Value, seen map[pointer]bool) {
	switch value.Kind() {
	case reflect.Interface:
		number, isNumber := value.Interface().(json.Number)
		if !isNumber {
			restoreFloats(value.Elem(), seen)
		} else if value.CanSet() && value.NumMethod() == 0 {
			value.Set(reflect.ValueOf(floatUnlessRounded(number)))
		}
	case reflect.Ptr:
		if at := (pointer{value.Pointer(), value.Type()}); !seen[at] {
			seen[at] = true
			restoreFloats(value.Elem(), seen)
		}
	case reflect.Struct:
		for i := 0; i < value.NumField(); i++ {
			// The fields of an embedded struct count as its own.
			if field := value.Type().Field(i); field.PkgPath == "" || field.Anonymous && reflect.Indirect(value.Field(i)).Kind() == reflect.Struct {
				restoreFloats(value.Field(i), seen)
			}
		}
	case reflect.Slice, reflect.Array:
		for i := 0; i < value.Len(); i++ {
			restoreFloats(value.Index(i), seen)
		}
	case reflect.Map:
		for _, key := range value.MapKeys() {
			// An element of a map cannot be changed in place.
			element := reflect.New(value.Type().Elem()).Elem()
			element.Set(value.MapIndex(key))
			restoreFloats(element, seen)
			value.SetMapIndex(key, element)
		}
	}
}

func floatUnlessRounded(number json.Number) interface{} {
	float, err := number.Float64()
	if err != nil {
		return number
	}
	written, _ := json.Marshal(float)
	stored := number.String()
	if strings.ContainsAny(stored, ".eE") && significantDigits(stored) == significantDigits(string(written)) || stored == string(written) {
		return float
	}
	return number
}

// significantDigits gives 12 for -0.0120e5.
func significantDigits(number string) string {
	mantissa := strings.SplitN(strings.ToLower(number), "e", 2)[0]
	return strings.Trim(strings.Replace(mantissa, ".", "", 1), "-0")
}
