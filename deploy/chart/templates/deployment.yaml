{{- include "quorate.checkValues" . }}
{{- include "quorate.checkLease" . }}
{{- include "quorate.awaitOldNamespaces" . }}
{{- $usesHttps := include "quorate.usesHttps" . }}
{{- $certificate := and $usesHttps .Values.https.secretName }}
{{- $certManager := and (include "quorate.isExtended" .) ((.Values.extensions).certManager).enabled }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
spec:
  # One replica schedules. The others take over if it fails.
  replicas: {{ .Values.replicas }}
  strategy:
    {{- if gt (int .Values.replicas) 1 }}
    # A new replica takes the room of an old one, so that an upgrade also ends on full nodes.
    rollingUpdate: { maxSurge: 0, maxUnavailable: 1 }
    {{- else }}
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
    {{- end }}
  selector:
    matchLabels:
      {{- include "quorate.labels" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "quorate.labels" . | nindent 8 }}
        {{- if (.Values.evictionGuard).enabled }}
        # Tells `quorate what-if drain` that the guard runs.
        quorate.dev/eviction-guard: enabled
        {{- end }}
        {{- with omit (.Values.podLabels | default dict) "app.kubernetes.io/name" "app.kubernetes.io/instance" "quorate.dev/eviction-guard" }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- if or .Values.podAnnotations .Values.presets (not .Values.existingConfigMap) }}
      annotations:
        {{- with omit (.Values.podAnnotations | default dict) "quorate.dev/presets-hash" "quorate.dev/config-hash" }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        {{- with .Values.presets }}
        quorate.dev/presets-hash: {{ toYaml . | sha256sum | trunc 16 | quote }}
        {{- end }}
        {{- if not .Values.existingConfigMap }}
        # Restarts the pods when the configuration changes.
        quorate.dev/config-hash: {{ toYaml .Values.config | sha256sum | trunc 16 | quote }}
        {{- end }}
      {{- end }}
    spec:
      serviceAccountName: {{ include "quorate.serviceAccount" . }}
      automountServiceAccountToken: true
      {{- if and (include "quorate.isExtended" .) (.Values.extensions).hostNetwork }}
      hostNetwork: true
      {{- if or .Values.config.extenders .Values.existingConfigMap }}
      # The DNS server of a node does not know the Service of an extender.
      dnsPolicy: ClusterFirstWithHostNet
      {{- end }}
      {{- end }}
      {{- with ternary .Release.Name .Values.priorityClassName (kindIs "invalid" .Values.priorityClassName) }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . }}
        {{- end }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      # Prefer different nodes, so that one failure does not stop all replicas.
      affinity:
        {{- with .Values.affinity }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        {{- if not (hasKey (.Values.affinity | default dict) "podAntiAffinity") }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    {{- include "quorate.labels" . | nindent 20 }}
        {{- end }}
      # Enough time to complete bindings and release the lease.
      terminationGracePeriodSeconds: 30
      securityContext:
        {{- include "quorate.podSecurity" . | nindent 8 }}
      containers:
        - name: quorate
          image: {{ include "quorate.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          {{- $protocol := include "quorate.protocol" . }}
          {{- $scheme := and $usesHttps ", scheme: HTTPS" }}
          args: [run, --config=/etc/quorate/quorate.yaml, --log-format=json, --log-level={{ .Values.logLevel }}
            {{- include "quorate.leaseFlags" . }}
            {{- include "quorate.modeFlags" . }}
            {{- include "quorate.repairFlags" . }}
            {{- include "quorate.ownPodFlags" . }}
            {{- if .Values.presets }}, --presets=/etc/quorate-presets{{ end }}
            {{- include "quorate.extensionFlags" . }}
            {{- if $usesHttps }}, --secure-port=10261{{ else }}, --http-port=10261{{ end }}
            {{- if $certificate }}, --tls-cert-file=/etc/quorate-tls/tls.crt, --tls-private-key-file=/etc/quorate-tls/tls.key{{ end }}
            {{- range .Values.extraArgs }}, {{ toJson . }}{{ end }}]
          ports:
            - { name: {{ $protocol }}, containerPort: 10261 }
            {{- if include "quorate.isExtended" . }}
            - { name: extension, containerPort: {{ include "quorate.extensionPort" . }} }
            {{- end }}
          livenessProbe:
            httpGet: { path: /livez, port: {{ $protocol }}{{ $scheme }} }
          readinessProbe:
            httpGet: { path: /readyz, port: {{ $protocol }}{{ $scheme }} }
          {{- with .Values.resources }}
          resources:
            # The request equals the limit, so that the kubelet evicts other pods first.
            {{- toYaml . | nindent 12 }}
          {{- end }}
          securityContext:
            {{- include "quorate.containerSecurity" . | nindent 12 }}
          volumeMounts:
            - { name: config, mountPath: /etc/quorate, readOnly: true }
            {{- if .Values.presets }}
            - { name: presets, mountPath: /etc/quorate-presets, readOnly: true }
            {{- end }}
            {{- if $certificate }}
            - { name: certificate, mountPath: /etc/quorate-tls, readOnly: true }
            {{- end }}
            {{- if $certManager }}
            - { name: extension, mountPath: /etc/quorate-extension, readOnly: true }
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
        {{- /* Not init containers: the scheduler would wait for them to start. */}}
        {{- range .Values.extraContainers }}
        {{- $defaults := include "quorate.containerSecurity" $ | fromYaml }}
        {{- $security := include "quorate.overridden" (list $defaults .securityContext) | fromYaml }}
        {{- list (set (deepCopy .) "securityContext" $security) | toYaml | nindent 8 }}
        {{- end }}
      volumes:
        {{- if $certManager }}
        - name: extension
          secret: { secretName: {{ .Release.Name }}-extension-tls }
        {{- end }}
        - name: config
          configMap: { name: {{ include "quorate.configMap" . }} }
        {{- if .Values.presets }}
        - name: presets
          configMap: { name: {{ .Release.Name }}-presets }
        {{- end }}
        {{- if $certificate }}
        - name: certificate
          secret: { secretName: {{ $certificate }} }
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
