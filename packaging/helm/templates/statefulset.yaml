{{- $selector := include "troupe.selector" . | fromYaml }}
{{- $nodes := dict "matchLabels" $selector }}
{{- $diagnostic := (.Values.diagnosticMode).enabled }}
{{- $restores := and (.Values.restore).from (not $diagnostic) }}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "troupe.metadata" (dict "root" .) | nindent 2 }}
spec:
  serviceName: {{ include "troupe.fullname" . }}-headless
  replicas: {{ .Values.replicaCount }}
  # The first start of an ensemble needs all voters. Updates still go one by one.
  podManagementPolicy: Parallel
  updateStrategy: {{ .Values.updateStrategy | default (dict "type" "RollingUpdate") | toJson }}
  selector: {{ toJson $nodes }}
  # Nothing in here depends on replicaCount, so scaling restarts no pod.
  template:
    metadata:
      labels: {{ include "troupe.labels" (list . $selector .Values.podLabels) }}
      annotations: {{ merge (include "troupe.strings" .Values.podAnnotations | fromJson) (dict "kubectl.kubernetes.io/default-container" "troupe") | toJson }}
    spec:
      serviceAccountName: {{ include "troupe.serviceAccount" . }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- with concat ((.Values.global).imagePullSecrets | default list) .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - {{ kindIs "string" . | ternary (dict "name" .) . | toJson }}
        {{- end }}
      {{- end }}
      {{- if .Values.podSecurityContext.enabled }}
      securityContext: {{ include "troupe.securityContext" (list . .Values.podSecurityContext) }}
      {{- end }}
      {{- range $key := list "nodeSelector" "tolerations" "priorityClassName" }}
      {{- with index $.Values $key }}
      {{ $key }}: {{ toJson . }}
      {{- end }}
      {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: node-config, emptyDir: {}}
        - {name: config, configMap: {name: {{ include "troupe.fullname" . }}-members}}
        {{- range $name, $secret := include "troupe.secrets" . | fromYaml }}
        - {name: {{ $name }}, secret: {secretName: {{ quote $secret }}, defaultMode: 0440}}
        {{- end }}
        {{- if not .Values.persistence.enabled }}
        - {name: data, emptyDir: {}}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
      terminationGracePeriodSeconds: {{ int .Values.terminationGracePeriodSeconds }}
      {{- if .Values.affinity }}
      affinity: {{ toJson .Values.affinity }}
      {{- else if .Values.podAntiAffinityPreset }}
      {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $nodes | toJson }}
      affinity:
        podAntiAffinity:
          {{- if eq .Values.podAntiAffinityPreset "hard" }}
          requiredDuringSchedulingIgnoredDuringExecution: [{{ $term }}]
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, podAffinityTerm: {{ $term }}}]
          {{- end }}
      {{- end }}
      {{- if .Values.topologySpreadConstraints }}
      topologySpreadConstraints: {{ toJson .Values.topologySpreadConstraints }}
      {{- else if .Values.zoneSpreadPreset }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: {{ eq .Values.zoneSpreadPreset "hard" | ternary "DoNotSchedule" "ScheduleAnyway" }}
          labelSelector: {{ toJson $nodes }}
      {{- end }}
      {{- if or $restores .Values.initContainers }}
      initContainers:
      {{- end }}
      {{- with .Values.initContainers }}
        {{- include "troupe.render" (list $ .) | nindent 8 }}
      {{- end }}
      {{- if $restores }}
        - name: restore
          {{- include "troupe.container" . | nindent 10 }}
          args:
            - restore
            - --once
            - --into=/var/lib/troupe/data
            - {{ include "troupe.repository" (list .Values.backup (.Values.restore).from) | print "--set=backup=" | include "troupe.argument" }}
            {{- with (.Values.restore).toTime }}
            - {{ print "--to-time=" . | include "troupe.argument" }}
            {{- end }}
            {{- with (.Values.restore).toZxid }}
            - --to-zxid={{ . }}
            {{- end }}
            {{- if (.Values.restore).drill }}
            - --drill
            {{- end }}
      {{- end }}
      containers:
        - name: troupe
          {{- include "troupe.container" . | nindent 10 }}
          ports:
            - {name: peer, containerPort: 2681}
            - {name: metrics, containerPort: 9141}
            {{- range $name, $port := include "troupe.clientPorts" . | fromYaml }}
            - {name: {{ $name }}, containerPort: {{ $port }}}
            {{- end }}
          {{- if $diagnostic }}
          args:
            - run
            {{- range concat (.Values.diagnosticMode.command | default (list "sleep")) (dig "args" (list "infinity") .Values.diagnosticMode) }}
            - {{ toString . | quote }}
            {{- end }}
          {{- else }}
          args: [node]
          # An update ignores the disruption budget, so the pod itself waits until the quorum can do without it.
          lifecycle:
            preStop:
              exec: {command: [/usr/share/troupe/container/troupe-pod, hold]}
          # A large tree can take minutes to load.
          {{- with include "troupe.probe" (list .Values.startupProbe "/healthz" (dict "periodSeconds" 2 "failureThreshold" 900 "terminationGracePeriodSeconds" 10)) }}
          startupProbe: {{ . }}
          {{- end }}
          # A node without a quorum is alive but not ready. A hung node would use up the pod's whole grace period.
          {{- with include "troupe.probe" (list .Values.livenessProbe "/healthz" (dict "failureThreshold" 6 "terminationGracePeriodSeconds" 10)) }}
          livenessProbe: {{ . }}
          {{- end }}
          {{- with include "troupe.probe" (list .Values.readinessProbe "/readyz" (dict "periodSeconds" 2)) }}
          readinessProbe: {{ . }}
          {{- end }}
          {{- end }}
        {{- with .Values.sidecars }}
        {{- include "troupe.render" (list $ .) | nindent 8 }}
        {{- end }}
  {{- if .Values.persistence.enabled }}
  volumeClaimTemplates:
    - metadata:
        name: data
        {{- with .Values.persistence.annotations }}
        annotations: {{ include "troupe.strings" . }}
        {{- end }}
      spec:
        accessModes: {{ toJson .Values.persistence.accessModes }}
        resources: {requests: {storage: {{ quote .Values.persistence.size }}}}
        {{- with coalesce (.Values.global).storageClass .Values.persistence.storageClass (.Values.global).defaultStorageClass }}
        storageClassName: {{ eq . "-" | ternary "" . | quote }}
        {{- end }}
  {{- end }}
