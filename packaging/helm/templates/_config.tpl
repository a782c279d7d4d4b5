{{/* A value as text. Helm would print a large number with an exponent. */}}
{{- define "troupe.value" -}}
{{ kindIs "string" . | ternary . (toJson .) }}
{{- end }}

{{/* A value of `config`. A string without quotes, such as 1GiB, would keep every pod from starting. */}}
{{- define "troupe.setting" -}}
{{- $text := include "troupe.value" . | trim -}}
{{ regexMatch `^(["[{]|(true|false|-?[0-9]+(\.[0-9]+)?(ns|us|ms|s|min|h)?)$)` $text | ternary $text (quote $text) }}
{{- end }}

{{/* The value of the key `backup`. Takes a list of the values of `backup` and the repository. */}}
{{- define "troupe.repository" -}}
{{- $backup := first . -}}
{to = {{ last . | quote }}
{{- if last . | hasPrefix "s3://" }}
{{- with $backup.s3Region }}, s3-region = {{ quote . }}{{ end }}
{{- with $backup.s3Endpoint }}, s3-endpoint = {{ quote . }}{{ end }}
{{- if $backup.credentialsSecret }}, s3-credentials-file = "/etc/troupe-chart/s3/credentials"{{ end }}
{{- end }}
{{- if $backup.encryptionKeySecret }}, key-file = "/etc/troupe-chart/backup-key/key"{{ end }}
{{- range $key, $value := $backup.config }}, {{ $key }} = {{ include "troupe.setting" $value }}{{ end -}}
}
{{- end }}

{{/* troupe-pod adds `id` and `members`. */}}
{{- define "troupe.chartKeys" -}}
{{- $ports := include "troupe.clientPorts" . | fromYaml }}
{{- $tick := .Values.tickTime | default 2000 | int -}}
[troupe]
ensemble = {{ include "troupe.fullname" . | quote }}
data-dir = "/var/lib/troupe/data"
members-from-file = true
peer-address = "0.0.0.0:2681"
peer-secret = "/etc/troupe-chart/peer/peer-secret"
client-address = "0.0.0.0"
client-port = {{ .Values.service.disableBaseClientPort | default false | ternary 0 ($ports.client | int) }}
max-client-connections = {{ int .Values.maxClientCnxns }}
four-letter-words = {{ regexSplit "[,\\s]+" (print "srvr,mntr,ruok,diag," .Values.fourlwCommandsWhitelist) -1 | compact | uniq | toJson }}
http-port = 7000
console = {{ .Values.console.enabled }}
metrics-address = "0.0.0.0"
metrics-port = 9141
log-level = {{ lower .Values.logLevel | quote }}
log-format = {{ quote .Values.logFormat }}
{{- with .Values.tickTime }}
tick = {{ int . }}ms
{{- end }}
{{- with .Values.initLimit }}
init-timeout = {{ mul . $tick }}ms
{{- end }}
{{- with .Values.syncLimit }}
sync-timeout = {{ mul . $tick }}ms
{{- end }}
{{- with .Values.maxSessionTimeout }}
max-session-timeout = {{ int . }}ms
{{- end }}
{{- with regexFindAll `-Djute\.maxbuffer=\S+` (.Values.jvmFlags | default "") -1 }}
max-request-size = "{{ last . | trimPrefix "-Djute.maxbuffer=" | int }}B"
{{- end }}
{{- if .Values.actorPort.enabled }}
{{ if .Values.tls.client.enabled }}secure-{{ end }}actor-port = 4181
{{- end }}
{{- if .Values.tls.client.enabled }}
secure-client-port = {{ int $ports.tls }}
tls-certificate = "/etc/troupe-chart/client-tls/tls.crt"
tls-key = "/etc/troupe-chart/client-tls/tls.key"
tls-ca = "/etc/troupe-chart/client-tls/ca.crt"
tls-client-certificates = {{ quote .Values.tls.client.auth }}
{{- end }}
{{- if .Values.tls.quorum.enabled }}
peer-tls-certificate = "/etc/troupe-chart/quorum-tls/tls.crt"
peer-tls-key = "/etc/troupe-chart/quorum-tls/tls.key"
peer-tls-ca = "/etc/troupe-chart/quorum-tls/ca.crt"
{{- end }}
{{- if .Values.auth.client.enabled }}
sasl-users = "{{ empty .Values.auth.client.existingSecret | ternary "/etc/troupe-chart/users" "/etc/troupe" }}/jaas.conf"
{{- if .Values.auth.client.required }}
enforce-auth-schemes = ["sasl"]
{{- end }}
{{- end }}
{{- with .Values.backup.to }}
backup = {{ include "troupe.repository" (list $.Values.backup .) }}
{{- end }}
{{- if or (.Values.restore).from .Values.takeOver }}
auto-bootstrap = false
{{- end }}
{{- with (.Values.mirror).servers }}
mirror = {{ join "," . | quote }}
{{- end }}
{{- end }}

{{- define "troupe.config" -}}
{{- $own := include "troupe.chartKeys" . }}
{{- $own }}
{{- range $key, $value := include "troupe.strings" .Values.config | fromJson }}
{{- if or (has $key (list "id" "members")) (contains (printf "\n%s = " $key) $own) }}
{{- fail (printf "config.%s is set by the chart: remove it, and use the chart's value for it" $key) }}
{{- end }}
{{ $key }} = {{ include "troupe.setting" $value }}
{{- end }}
{{- end }}

{{- define "troupe.jaas" -}}
{{- with .Values.auth.client }}
{{- if and .enabled (not .existingJaasSecret) }}
{{- $users := regexSplit "[,;\\s]+" .serverUsers -1 | compact }}
{{- $passwords := regexSplit "[,;\\s]+" .serverPasswords -1 | compact }}
{{- if or (not $users) (and (not .existingSecret) (ne (len $users) (len $passwords))) }}
{{- fail "auth.client.enabled needs users: set serverUsers with as many serverPasswords or with existingSecret, or set existingJaasSecret" }}
{{- end }}
{{- if or (contains "${" .serverPasswords) (regexMatch "[^\\w.,;\\s-]" .serverUsers) }}
{{- fail "auth.client does not fit into a JAAS file: use only letters, digits and ._- in serverUsers, and no ${ in serverPasswords" }}
{{- end }}
{{- if not .existingSecret -}}
Server {
  org.apache.zookeeper.server.auth.DigestLoginModule required
  {{- range $index, $user := $users }}
  user_{{ $user }}={{ index $passwords $index | quote }}
  {{- end }};
};
{{- end }}
{{- end }}
{{- end }}
{{- end }}
