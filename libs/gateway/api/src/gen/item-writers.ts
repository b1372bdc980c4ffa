// Generated from proto/kvstore/v1/kvstore.proto by `npm run generate`: change that file instead.
import type { Draft } from '../draft.ts';
import type { ProtoWriter } from '../protobuf/proto-writer.ts';
import type * as messages from './messages.ts';

/** By the name of the message. */
export const itemWriters = {
  Entry(to: ProtoWriter, from: Draft<messages.Entry>): void {
    if (from.namespace) to.entryText(1, from.namespace);
    if (from.key) to.entryText(2, from.key);
    if (from.value?.length) to.entryBytes(3, from.value);
    if (from.content_type) to.entryText(4, from.content_type);
    if (from.tags) to.entryTexts(5, from.tags);
    if (from.version) to.entryInt(6, from.version);
    if (from.create_revision) to.entryInt(7, from.create_revision);
    if (from.mod_revision) to.entryInt(8, from.mod_revision);
    if (from.created_at != null) to.entryTime(10, from.created_at);
    if (from.updated_at != null) to.entryTime(11, from.updated_at);
    if (from.expires_at != null) to.entryTime(12, from.expires_at);
    if (from.content_encoding) to.entryText(13, from.content_encoding);
    if (from.checksum) to.entryText(14, from.checksum);
    if (from.removed != null) to.entryText(15, from.removed);
    if (from.lease != null) to.entryInt(16, from.lease);
    if (from.omitted_bytes != null) to.entryInt(17, from.omitted_bytes);
    if (from.author != null) to.entryText(18, from.author);
    if (from.message != null) to.entryText(19, from.message);
  },
  Change(to: ProtoWriter, from: Draft<messages.Change>): void {
    if (from.type) to.entryText(1, from.type);
    if (from.namespace) to.entryText(2, from.namespace);
    if (from.key) to.entryText(3, from.key);
    if (from.value?.length) to.entryBytes(4, from.value);
    if (from.content_type) to.entryText(5, from.content_type);
    if (from.content_encoding) to.entryText(6, from.content_encoding);
    if (from.tags) to.entryTexts(7, from.tags);
    if (from.version) to.entryInt(8, from.version);
    if (from.create_revision) to.entryInt(9, from.create_revision);
    if (from.mod_revision) to.entryInt(10, from.mod_revision);
    if (from.expires_at != null) to.entryTime(11, from.expires_at);
    if (from.previous) to.entryMessage(12, itemWriters.Entry, from.previous);
    if (from.omitted_bytes != null) to.entryInt(13, from.omitted_bytes);
    if (from.id != null) to.entryText(14, from.id);
    if (from.time != null) to.entryTime(15, from.time);
    if (from.lease != null) to.entryInt(16, from.lease);
    if (from.key_base64 != null) to.entryText(17, from.key_base64);
    if (from.order != null) to.entryText(18, from.order);
    if (from.left != null) to.entryBool(19, from.left);
    if (from.created_at != null) to.entryTime(20, from.created_at);
    if (from.updated_at != null) to.entryTime(21, from.updated_at);
    if (from.author != null) to.entryText(22, from.author);
    if (from.message != null) to.entryText(23, from.message);
  },
  BatchPutResult(to: ProtoWriter, from: Draft<messages.BatchPutResult>): void {
    if (from.key) to.entryText(1, from.key);
    if (from.status) to.entryText(2, from.status);
    if (from.code != null) to.entryText(3, from.code);
    if (from.detail != null) to.entryText(4, from.detail);
    if (from.version != null) to.entryInt(5, from.version);
    if (from.create_revision != null) to.entryInt(6, from.create_revision);
    if (from.mod_revision != null) to.entryInt(7, from.mod_revision);
    if (from.created_at != null) to.entryTime(8, from.created_at);
    if (from.updated_at != null) to.entryTime(9, from.updated_at);
    if (from.expires_at != null) to.entryTime(10, from.expires_at);
    if (from.index != null) to.entryText(11, from.index);
    if (from.reason != null) to.entryText(12, from.reason);
    if (from.existed != null) to.entryBool(13, from.existed);
  },
  BatchGetResult(to: ProtoWriter, from: Draft<messages.BatchGetResult>): void {
    if (from.namespace) to.entryText(1, from.namespace);
    if (from.key) to.entryText(2, from.key);
    if (from.value?.length) to.entryBytes(3, from.value);
    if (from.content_type) to.entryText(4, from.content_type);
    if (from.tags) to.entryTexts(5, from.tags);
    if (from.version) to.entryInt(6, from.version);
    if (from.create_revision) to.entryInt(7, from.create_revision);
    if (from.mod_revision) to.entryInt(8, from.mod_revision);
    if (from.created_at != null) to.entryTime(10, from.created_at);
    if (from.updated_at != null) to.entryTime(11, from.updated_at);
    if (from.expires_at != null) to.entryTime(12, from.expires_at);
    if (from.content_encoding) to.entryText(13, from.content_encoding);
    if (from.checksum) to.entryText(14, from.checksum);
    if (from.status) to.entryText(15, from.status);
    if (from.code != null) to.entryText(16, from.code);
    if (from.detail != null) to.entryText(17, from.detail);
    if (from.lease != null) to.entryInt(18, from.lease);
    if (from.omitted_bytes != null) to.entryInt(19, from.omitted_bytes);
  },
  BatchDeleteResult(to: ProtoWriter, from: Draft<messages.BatchDeleteResult>): void {
    if (from.key) to.entryText(1, from.key);
    if (from.status) to.entryText(2, from.status);
    if (from.code != null) to.entryText(3, from.code);
    if (from.detail != null) to.entryText(4, from.detail);
    if (from.existed != null) to.entryBool(5, from.existed);
    if (from.reason != null) to.entryText(6, from.reason);
  },
  TransactionResult(to: ProtoWriter, from: Draft<messages.TransactionResult>): void {
    if (from.type) to.entryText(1, from.type);
    if (from.key) to.entryText(2, from.key);
    if (from.version != null) to.entryInt(3, from.version);
    if (from.existed != null) to.entryBool(4, from.existed);
    if (from.number != null) to.entryInt(5, from.number);
    if (from.entry) to.entryMessage(6, itemWriters.Entry, from.entry);
  },
  HotKey(to: ProtoWriter, from: Draft<messages.HotKey>): void {
    if (from.namespace) to.entryText(1, from.namespace);
    if (from.key) to.entryText(2, from.key);
    if (from.reads) to.entryInt(3, from.reads);
    if (from.writes) to.entryInt(4, from.writes);
  },
  SchemaViolation(to: ProtoWriter, from: Draft<messages.SchemaViolation>): void {
    if (from.key) to.entryText(1, from.key);
    if (from.prefix) to.entryText(2, from.prefix);
    if (from.version) to.entryInt(3, from.version);
    if (from.pointer) to.entryText(4, from.pointer);
    if (from.detail) to.entryText(5, from.detail);
  },
};
