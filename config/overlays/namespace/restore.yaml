# Runs after `namespace`, and puts back what must not move. A target matches the original namespace too.
apiVersion: builtin
kind: PatchTransformer
metadata: { name: namespaces }
target: { kind: KeptNamespace }
patch: |
  - { op: replace, path: /kind, value: Namespace }
  - { op: remove, path: /metadata/namespace }
---
apiVersion: builtin
kind: PatchTransformer
metadata: { name: quorate-holds }
target: { namespace: quorate-holds }
patch: |
  - { op: replace, path: /metadata/namespace, value: quorate-holds }
---
apiVersion: builtin
kind: PatchTransformer
metadata: { name: quorate-placeholders }
target: { namespace: quorate-placeholders }
patch: |
  - { op: replace, path: /metadata/namespace, value: quorate-placeholders }
---
# Kustomize 5.8 takes these kinds for namespaced. With `add`, the patch also works if a version knows better.
apiVersion: builtin
kind: PatchTransformer
metadata: { name: policy }
target: { group: admissionregistration.k8s.io }
patch: |
  - { op: add, path: /metadata/namespace, value: none }
  - { op: remove, path: /metadata/namespace }
