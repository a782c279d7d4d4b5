{{- /* Combinations of values, for which a schema's message would not name the remedy. */}}
{{- with .Values }}
{{- if and .restore.from .mirror.servers }}
{{- fail "restore.from and mirror.servers are two sources of data: set only one" }}
{{- end }}
{{- if and (not .restore.from) (or .restore.toTime .restore.toZxid .restore.drill) }}
{{- fail "restore.from is missing, so the release would start empty: name the repository, or remove all values of restore" }}
{{- end }}
{{- if and .restore.toTime .restore.toZxid }}
{{- fail "restore.toTime and restore.toZxid are two moments: set only one" }}
{{- end }}
{{- if and .service.disableBaseClientPort (not .tls.client.enabled) }}
{{- fail "service.disableBaseClientPort leaves no client port: set tls.client.enabled" }}
{{- end }}
{{- if and .metrics.serviceMonitor.enabled (not .metrics.enabled) }}
{{- fail "metrics.serviceMonitor has no service to scrape: set metrics.enabled" }}
{{- end }}
{{- range $port, $tls := pick .tls "client" "quorum" }}
{{- if and $tls.enabled (not $tls.existingSecret) (not $.Values.tls.certManager.issuerRef) }}
{{- fail (printf "tls.%s has no certificate: set its existingSecret, or tls.certManager.issuerRef" $port) }}
{{- end }}
{{- end }}
{{- end }}
