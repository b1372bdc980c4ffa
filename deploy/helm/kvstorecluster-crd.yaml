# The resource of the operator (docs/reference/operator.md). It is outside the chart, so that a release needs no cluster-wide rights.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: kvstoreclusters.kvstore.internal
spec:
  group: kvstore.internal
  scope: Namespaced
  names: { kind: KVStoreCluster, plural: kvstoreclusters, shortNames: [kvc] }
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
        scale: { specReplicasPath: .spec.replicas, statusReplicasPath: .status.replicas }
      additionalPrinterColumns:
        - { name: Replicas, type: integer, jsonPath: .spec.replicas }
        - { name: Voters, type: integer, jsonPath: .status.replicas }
        - { name: Leader, type: string, jsonPath: .status.leader }
        - { name: State, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].reason' }
        - {
            name: Message,
            type: string,
            jsonPath: '.status.conditions[?(@.type=="Ready")].message',
          }
      schema:
        openAPIV3Schema:
          description: The members of a KVStore cluster that the Helm chart has installed.
          type: object
          required: [spec]
          properties:
            spec:
              type: object
              required: [statefulSet, replicas]
              properties:
                statefulSet:
                  description: The StatefulSet of the release, in this namespace.
                  type: string
                  maxLength: 29
                  pattern: '^[a-z][a-z0-9-]*$'
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: it cannot change. For another cluster, install another release
                replicas:
                  description: The number of voters, 1 to 31. Three tolerate one failure, five tolerate two.
                  type: integer
                  x-kubernetes-validations:
                    - rule: self >= 1 && self <= 31
                      message: a cluster has 1 to 31 nodes. To stop it and keep its data, uninstall the release
                replace:
                  description: Nodes to replace with new ones on empty volumes, named as in status.members.
                  type: array
                  maxItems: 256
                  x-kubernetes-list-type: set
                  items:
                    type: string
                    maxLength: 32
                    x-kubernetes-validations:
                      - rule: self.matches('^[a-z0-9][a-z0-9-]*$')
                        message: this is not the name of a node. Use one from status.members, such as node-2
            status:
              type: object
              properties:
                observedGeneration: { type: integer }
                replicas: { type: integer, description: 'The number of voters, as last seen.' }
                leader: { type: string }
                members:
                  type: array
                  items:
                    type: object
                    properties:
                      node: { type: string }
                      pod: { type: string }
                      phase: { type: string }
                      caughtUp: { type: boolean }
                conditions:
                  description: 'Ready: the cluster matches its spec. Available: a majority answers.'
                  type: array
                  default: []
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status]
                    properties:
                      type: { type: string }
                      status: { type: string, enum: ['True', 'False', Unknown] }
                      reason: { type: string }
                      message: { type: string }
                      observedGeneration: { type: integer }
                      lastTransitionTime: { type: string, format: date-time }
