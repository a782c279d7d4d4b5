{{- /* Combinations of values, for which a schema's message would not name the remedy. */}}
{{- with .Values }}
{{- if and (.restore).from (.mirror).servers }}
{{- fail "restore.from and mirror.servers are two sources of data: set only one" }}
{{- end }}
{{- if and (not (.restore).from) (or (.restore).toTime (.restore).toZxid (.restore).drill) }}
{{- fail "restore.from is missing, so the release would start empty: name the repository, or remove all values of restore" }}
{{- end }}
{{- if and (.restore).toTime (.restore).toZxid }}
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
{{- /* Pods that mount none of the old volumes would bootstrap a second ensemble, which cannot grow onto those volumes. */}}
{{- if .Release.IsInstall }}
{{- $prefix := printf "data-%s-" (include "troupe.fullname" .) }}
{{- $claims := list }}
{{- $mountsOne := false }}
{{- range (lookup "v1" "PersistentVolumeClaim" .Release.Namespace "").items }}
{{- if and (regexMatch (printf "^%s[0-9]+$" (regexQuoteMeta $prefix)) .metadata.name) (not .metadata.deletionTimestamp) }}
{{- $claims = append $claims .metadata.name }}
{{- $mountsOne = or $mountsOne (lt (trimPrefix $prefix .metadata.name | atoi) (int $.Values.replicaCount)) }}
{{- end }}
{{- end }}
{{- if and $claims (not $mountsOne) }}
{{- fail (printf "the claim %s0 is missing, but an earlier release has left %s: install with its replicaCount to keep its data, or delete those claims to start a new ensemble" $prefix (join ", " $claims)) }}
{{- end }}
{{- end }}
