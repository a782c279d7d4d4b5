{{- $ports := include "troupe.clientPorts" . | fromYaml }}
apiVersion: v1
kind: Service
metadata: {{- include "troupe.metadata" (list . "") | nindent 2 }}
  annotations: {{ include "troupe.strings" .Values.service.annotations }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "troupe.selector" . | nindent 4 }}
  ports:
    {{- range $name, $_ := $ports }}
    - {name: tcp-{{ $name }}, port: {{ index $.Values.service.ports $name }}, targetPort: {{ $name }}}
    {{- end }}
---
apiVersion: v1
kind: Service
metadata: {{- include "troupe.metadata" (list . "-headless" (dict "app.kubernetes.io/component" "node")) | nindent 2 }}
spec:
  clusterIP: None
  # Pods that are not ready need names too, because they must connect to elect a leader.
  publishNotReadyAddresses: true
  selector: {{- include "troupe.selector" . | nindent 4 }}
  ports:
    - {name: tcp-peer, port: 2681}
    {{- range $name, $port := $ports }}
    - {name: tcp-{{ $name }}, port: {{ $port }}}
    {{- end }}
    {{- if .Values.metrics.enabled }}
    - {name: http-metrics, port: 9141}
    {{- end }}
