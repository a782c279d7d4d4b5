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
metadata: {{- include "troupe.metadata" (dict "root" . "suffix" "-headless" "labels" (include "troupe.selector" . | fromYaml)) | nindent 2 }}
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
{{- if and .Values.metrics.enabled .Values.bitnamiLabels }}
---
apiVersion: v1
kind: Service
{{- $scrape := dict "prometheus.io/scrape" true "prometheus.io/port" 9141 "prometheus.io/path" "/metrics" }}
metadata: {{- include "troupe.metadata" (dict "root" . "suffix" "-metrics" "labels" (dict "app.kubernetes.io/component" "metrics") "annotations" $scrape) | nindent 2 }}
spec:
  # A node without a quorum has metrics too.
  publishNotReadyAddresses: true
  selector: {{- include "troupe.instance" . | nindent 4 }}
  ports:
    - {name: http-metrics, port: 9141, targetPort: metrics}
{{- end }}
