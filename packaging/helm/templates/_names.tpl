{{- define "troupe.name" -}}
{{ .Values.nameOverride | default .Chart.Name }}
{{- end }}

{{/* A StatefulSet with a name of more than 52 characters cannot label its pods. */}}
{{- define "troupe.fullname" -}}
{{- $name := include "troupe.name" . }}
{{- $default := contains $name .Release.Name | ternary .Release.Name (printf "%s-%s" .Release.Name $name) }}
{{- .Values.fullnameOverride | default $default | trunc 52 | trimSuffix "-" }}
{{- end }}

{{- define "troupe.domain" -}}
{{ include "troupe.fullname" . }}-headless.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* The names in a certificate of the nodes. */}}
{{- define "troupe.dnsNames" -}}
{{- $name := include "troupe.fullname" . -}}
- "*.{{ include "troupe.domain" . }}"
- {{ quote $name }}
- {{ $name }}.{{ .Release.Namespace }}
- {{ $name }}.{{ .Release.Namespace }}.svc
- {{ $name }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- range .Values.tls.certManager.extraDnsNames }}
- {{ quote . }}
{{- end }}
{{- end }}

{{- define "troupe.instance" -}}
app.kubernetes.io/name: {{ include "troupe.name" . | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* With bitnamiLabels, the Services of Bitnami's chart select the pods too, as they must after a rollback that has changed only them.
The last label makes Kubernetes refuse the rest of that rollback, which would start ZooKeeper on its outdated files. */}}
{{- define "troupe.selector" -}}
{{ include "troupe.instance" . }}
{{- if .Values.bitnamiLabels }}
app.kubernetes.io/component: zookeeper
app.kubernetes.io/part-of: troupe
{{- else }}
app.kubernetes.io/component: node
{{- end }}
{{- end }}

{{/* A map of strings, without its nulls. Labels and annotations must be strings, but --set makes a boolean of `false`. */}}
{{- define "troupe.strings" -}}
{{- $strings := dict }}
{{- range $key, $value := . }}
{{- if not (kindIs "invalid" $value) }}{{ $_ := set $strings $key (include "troupe.value" $value) }}{{ end }}
{{- end }}
{{- toJson $strings }}
{{- end }}

{{/* Takes a list of the root context and further maps of labels. */}}
{{- define "troupe.labels" -}}
{{- $root := first . }}
{{- $labels := include "troupe.instance" $root | fromYaml }}
{{- range append (rest .) $root.Values.commonLabels }}{{ $labels = merge $labels (include "troupe.strings" . | fromJson) }}{{ end }}
{{- toJson $labels }}
{{- end }}

{{/* Takes a list of the root context and further maps of annotations. */}}
{{- define "troupe.annotations" -}}
{{- $annotations := dict }}
{{- range append (rest .) (first .).Values.commonAnnotations }}{{ $annotations = merge $annotations (include "troupe.strings" . | fromJson) }}{{ end }}
{{- toJson $annotations }}
{{- end }}

{{/* Takes a map with the context `root`, and optionally the `suffix` of the name, a `namespace`, `labels` and `annotations`. */}}
{{- define "troupe.metadata" -}}
name: {{ print (include "troupe.fullname" .root) (.suffix | default "") | quote }}
namespace: {{ .namespace | default .root.Release.Namespace | quote }}
labels: {{ include "troupe.labels" (list .root .labels) }}
annotations: {{ include "troupe.annotations" (list .root .annotations) }}
{{- end }}

{{/* Takes a list of the root context and a value, which may contain templates as in Bitnami's charts. */}}
{{- define "troupe.render" -}}
{{ tpl (kindIs "string" (last .) | ternary (last .) (toYaml (last .))) (first .) }}
{{- end }}

{{/* A quantity of Kubernetes, such as 1.5Gi, in bytes. */}}
{{- define "troupe.bytes" -}}
{{- $text := include "troupe.value" . }}
{{- $unit := regexFind "[kKMGT]i?$" $text }}
{{- $factors := dict "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 }}
{{- mulf (trimSuffix $unit $text) (get $factors $unit) | int64 }}
{{- end }}

{{- define "troupe.serviceAccount" -}}
{{ .Values.serviceAccount.name | default (.Values.serviceAccount.create | ternary (include "troupe.fullname" .) "default") | quote }}
{{- end }}

{{/* The container's ports for clients, by name. */}}
{{- define "troupe.clientPorts" -}}
{{ if not .Values.service.disableBaseClientPort }}client: {{ (.Values.containerPorts).client | default 2181 }}{{ end }}
{{ if .Values.tls.client.enabled }}tls: {{ (.Values.containerPorts).tls | default 3181 }}{{ end }}
{{ if .Values.actorPort.enabled }}actor: 4181{{ end }}
{{- end }}

{{/* Not empty if all pods of the namespace may connect. As in Bitnami's chart, allowExternal=false admits only labelled pods. */}}
{{- define "troupe.admitsNamespace" -}}
{{- with .Values.networkPolicy }}
{{- if kindIs "bool" .allowSameNamespace | ternary .allowSameNamespace (not (kindIs "bool" .allowExternal)) }}true{{ end }}
{{- end }}
{{- end }}
