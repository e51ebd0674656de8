# Installs Quorate in another namespace (docs/reference/installation.md). Holds and placeholders keep their own
# namespaces.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: quorate-system
# With repair: [../repair]
resources: [../../../deploy]
# `namespace` would give all Namespaces the same name, so these have another kind until restore.yaml runs.
patches:
  - target: { kind: Namespace, name: quorate-(holds|placeholders) }
    patch: |
      - { op: replace, path: /kind, value: KeptNamespace }
transformers: [restore.yaml]
replacements:
  - source: { kind: ServiceAccount, name: quorate, fieldPath: metadata.namespace }
    targets:
      - select: { kind: RoleBinding }
        fieldPaths: ["subjects.[name=quorate].namespace"]
      # The third part of system:serviceaccount:NAMESPACE:quorate.
      - select: { kind: ValidatingAdmissionPolicy, name: quorate-own-pods }
        fieldPaths: [spec.matchConditions.0.expression]
        options: { delimiter: ":", index: 2 }
      # The value of --leader-elect-own-namespace.
      - select: { kind: Deployment, name: quorate }
        fieldPaths: [spec.template.spec.containers.0.args.4]
        options: { delimiter: "=", index: 1 }
