apiVersion: v2
name: kvstore
description: KVStore, a distributed, strictly serializable key-value store
type: application
version: 0.4.0
