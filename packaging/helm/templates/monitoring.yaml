{{- with .Values.metrics }}
{{- if .serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {{- include "troupe.metadata" (dict "root" $ "labels" .serviceMonitor.additionalLabels "namespace" .serviceMonitor.namespace) | nindent 2 }}
spec:
  namespaceSelector: {matchNames: [{{ quote $.Release.Namespace }}]}
  selector:
    matchLabels: {{- include "troupe.selector" $ | nindent 6 }}
  endpoints:
    - port: http-metrics
      interval: {{ quote .serviceMonitor.interval }}
      # The alert rules expect one job for each ensemble, with "troupe" in its name.
      relabelings:
        - {action: replace, targetLabel: job, replacement: troupe/{{ $.Release.Namespace }}/{{ include "troupe.fullname" $ }}}
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
{{- end }}
{{- if .prometheusRule.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {{- include "troupe.metadata" (dict "root" $ "labels" .prometheusRule.additionalLabels "namespace" .prometheusRule.namespace) | nindent 2 }}
spec: {{- $.Files.Get "files/alerts.yml" | nindent 2 }}
{{- end }}
{{- if .dashboard.enabled }}
---
apiVersion: v1
kind: ConfigMap
metadata: {{- include "troupe.metadata" (dict "root" $ "suffix" "-dashboard" "labels" .dashboard.labels) | nindent 2 }}
data:
  troupe.json: {{ $.Files.Get "files/dashboard.json" | toJson }}
{{- end }}
{{- end }}
