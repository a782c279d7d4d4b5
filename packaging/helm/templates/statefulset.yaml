{{- $selector := include "troupe.selector" . | fromYaml }}
{{- $nodes := dict "matchLabels" $selector }}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "troupe.metadata" (list . "") | nindent 2 }}
spec:
  serviceName: {{ include "troupe.fullname" . }}-headless
  replicas: {{ .Values.replicaCount }}
  # The first start of an ensemble needs all voters. Updates still go one by one.
  podManagementPolicy: Parallel
  selector: {{ toJson $nodes }}
  template:
    metadata:
      labels: {{ include "troupe.labels" (list . $selector .Values.podLabels) }}
      {{- $checksum := print (include "troupe.config" .) (include "troupe.jaas" .) | sha256sum }}
      annotations: {{ merge (dict "checksum/config" $checksum) (include "troupe.strings" .Values.podAnnotations | fromJson) | toJson }}
    spec:
      {{- include "troupe.pod" (list . (include "troupe.secrets" . | fromYaml)) | nindent 6 }}
        - {name: node-config, emptyDir: {}}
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
      {{- if (.Values.restore).from }}
      initContainers:
        - name: restore
          {{- include "troupe.nodeContainer" . | nindent 10 }}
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
          {{- include "troupe.nodeContainer" . | nindent 10 }}
          args: [node]
          ports:
            - {name: peer, containerPort: 2681}
            - {name: metrics, containerPort: 9141}
            {{- range $name, $port := include "troupe.clientPorts" . | fromYaml }}
            - {name: {{ $name }}, containerPort: {{ $port }}}
            {{- end }}
          # An update ignores the disruption budget, so the pod itself waits until the quorum can do without it.
          lifecycle:
            preStop:
              exec: {command: [/usr/share/troupe/container/troupe-pod, hold]}
          # A large tree can take minutes to load.
          startupProbe:
            httpGet: {path: /healthz, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 900
          # A node without a quorum is alive but not ready.
          livenessProbe:
            httpGet: {path: /healthz, port: metrics}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 5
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
