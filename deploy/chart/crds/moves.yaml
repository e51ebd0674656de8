# The CustomResourceDefinition of Move, as printed by `quorate crds`.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: moves.quorate.dev
spec:
  group: quorate.dev
  scope: Namespaced
  names:
    kind: Move
    listKind: MoveList
    plural: moves
    singular: move
  versions:
    # There is no status subresource, so that one write creates a move together with its phase.
    - name: v1alpha1
      served: true
      storage: true
      additionalPrinterColumns:
        - name: Database
          type: string
          jsonPath: .spec.database
        - name: Pod
          type: string
          jsonPath: .spec.pod
        - name: From
          type: string
          jsonPath: .spec.from
        - name: To
          type: string
          jsonPath: .spec.to
        - name: Phase
          type: string
          jsonPath: .status.phase
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Message
          type: string
          jsonPath: .status.message
          priority: 1
      schema:
        openAPIV3Schema:
          type: object
          description: One member of a database that goes to a node. Only Quorate writes these objects.
          required: [spec, status]
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              type: object
              description: What is to happen.
              required: [database, pod, podUid, to]
              x-kubernetes-validations:
                - rule: self == oldSelf
                  message: the spec of a move cannot change
              properties:
                kind:
                  type: string
                  description: switchover or swap, if the member stays on its node and exchanges its role with the partner. rebuild, if it has lost its host.
                partner:
                  type: string
                  description: The name of the pod whose role the member takes.
                database:
                  type: string
                  description: The name of the database, in the namespace of the move.
                pod:
                  type: string
                  description: The name of the member's pod.
                podUid:
                  type: string
                  description: The uid that the pod had when the move was created.
                from:
                  type: string
                  description: The node that the member leaves. A pending member has none.
                to:
                  type: string
                  description: The node that the member goes to.
                displaced:
                  type: array
                  description: The stateless pods that leave the target first.
                  items:
                    type: object
                    required: [namespace, name, uid]
                    properties:
                      namespace:
                        type: string
                      name:
                        type: string
                      uid:
                        type: string
                needsPerson:
                  type: array
                  description: Why a person has to decide on the move, such as primary.
                  items:
                    type: string
            status:
              type: object
              description: How far the move has come.
              required: [phase]
              properties:
                phase:
                  type: string
                  description: Each phase is stored before its step is taken. A proposed move is left to a person.
                  enum: [Proposed, MakingRoom, Evicting, Returning, Succeeded, Cancelled, Failed]
                message:
                  type: string
                  description: The reason for the phase.
