{{- /* The selectors also match the pods of Bitnami's chart, which keep their clients if its StatefulSet refuses to be replaced. */}}
{{- $ports := include "troupe.clientPorts" . | fromYaml }}
apiVersion: v1
kind: Service
metadata: {{- include "troupe.metadata" (dict "root" . "annotations" .Values.service.annotations) | nindent 2 }}
spec:
  type: {{ .Values.service.type }}
  {{- if and (eq .Values.service.type "LoadBalancer") .Values.service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson .Values.service.loadBalancerSourceRanges }}
  {{- end }}
  selector: {{- include "troupe.instance" . | nindent 4 }}
  ports:
    {{- range $name, $_ := $ports }}
    - {name: tcp-{{ $name }}, port: {{ index $.Values.service.ports $name }}, targetPort: {{ $name }}}
    {{- end }}
---
apiVersion: v1
kind: Service
metadata: {{- include "troupe.metadata" (dict "root" . "suffix" "-headless" "labels" (dict "app.kubernetes.io/component" "node")) | nindent 2 }}
spec:
  clusterIP: None
  # Pods that are not ready need names too, because they must connect to elect a leader.
  publishNotReadyAddresses: true
  selector: {{- include "troupe.instance" . | nindent 4 }}
  ports:
    - {name: tcp-peer, port: 2681}
    {{- range $name, $port := $ports }}
    - {name: tcp-{{ $name }}, port: {{ $port }}}
    {{- end }}
    {{- if .Values.metrics.enabled }}
    - {name: http-metrics, port: 9141}
    {{- end }}
