apiVersion: v2
name: kvstore
description: KVStore, a distributed, strictly serializable key-value store
type: application
version: 0.8.0
# For minReadySeconds of a StatefulSet and the validation rules of the CRD. `-0` admits versions like 1.30.2-eks-1.
kubeVersion: '>=1.25.0-0'
