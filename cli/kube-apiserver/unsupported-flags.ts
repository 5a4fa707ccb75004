// The kube-apiserver 1.36 flags that frontdesk does not implement. One is rejected if a test could
// pass wrongly without it. The others are ignored, with a warning if a client could notice. An
// implemented flag of the same name overrides its entry here.
import { boolean, durationIn, integerIn, oneOf } from '../../cluster/flags/parser/value-parsers.ts';
import type { Flag, FlagTable } from '../../runtime/options/flag-parser.ts';
import { restrictedFlag, rejectedFlag, ignoredFlag } from '../ignored-flags.ts';

const ignoredSwitches = `
  shutdown-send-retry-after watch-cache permit-address-sharing permit-port-sharing
  audit-log-batch-throttle-enable audit-log-truncate-enabled audit-webhook-batch-throttle-enable
  audit-webhook-truncate-enabled contention-profiling profiling service-account-lookup log-json-split-stream
  log-text-split-stream enable-aggregator-routing enable-logs-handler`;

const ignoredDurations = `
  livez-grace-period shutdown-watch-termination-grace-period storage-initialization-timeout
  audit-log-batch-max-wait audit-webhook-batch-max-wait audit-webhook-initial-backoff log-flush-frequency
  coordinated-leadership-lease-duration coordinated-leadership-renew-deadline
  coordinated-leadership-retry-period`;

const ignoredIntegers = `
  delete-collection-workers lease-reuse-duration-seconds audit-log-batch-buffer-size audit-log-batch-max-size
  audit-log-batch-throttle-burst audit-log-truncate-max-batch-size audit-log-truncate-max-event-size
  audit-webhook-batch-buffer-size audit-webhook-batch-max-size audit-webhook-batch-throttle-burst
  audit-webhook-truncate-max-batch-size audit-webhook-truncate-max-event-size kubernetes-service-node-port
  max-connection-bytes-per-sec`;

const ignoredNumbers = `
  goaway-chance audit-log-batch-throttle-qps audit-webhook-batch-throttle-qps`;

const ignoredValueFlags = `
  external-hostname watch-cache-sizes audit-log-format audit-log-version audit-webhook-mode
  audit-webhook-version debug-socket-path allow-metric-labels allow-metric-labels-manifest disabled-metrics
  show-hidden-metrics-for-version log-json-info-buffer-size log-text-info-buffer-size vmodule
  peer-advertise-ip peer-advertise-port peer-ca-file`;

/** Older releases have these, or kube-apiserver hides them as deprecated. */
const deprecatedValueFlags = `
  apiserver-count cloud-config cloud-provider default-watch-cache-size kubelet-port kubelet-read-only-port`;

/** Each adds API versions or response headers, so a test that needs them fails. */
const warnedSwitches = `emulation-forward-compatible runtime-config-emulation-forward-compatible`;
const warnedValueFlags = `cors-allowed-origins strict-transport-security-directives`;
const warnedHelp = 'Accepted and not used. It causes a warning.';

const rejectedValueFlags = `
  etcd-servers-overrides tls-cipher-suites tls-sni-cert-key audit-webhook-config-file egress-selector-config-file
  admission-control service-account-signing-endpoint tls-curve-preferences min-compatibility-version`;

const defineFlags = (names: string, definition: Flag<string>): FlagTable =>
  Object.fromEntries(
    names
      .trim()
      .split(/\s+/)
      .map((name) => [name, definition]),
  );

/** An ignored flag still rejects a value with which kube-apiserver would not start. */
const checkedBy = (
  check: (text: string) => unknown,
  flag = ignoredFlag('VALUE'),
): Flag<string> => ({
  ...flag,
  parse: (text) => {
    if (text !== '') check(text);
    return text;
  },
});

function number(text: string): void {
  if (!Number.isFinite(Number(text))) throw new Error('expected a number');
}

const integer = integerIn(-Infinity, Infinity);

export const warnedFlags: FlagTable = {
  ...defineFlags(warnedSwitches, checkedBy(boolean, ignoredFlag('', warnedHelp))),
  ...defineFlags(warnedValueFlags, ignoredFlag('VALUE', warnedHelp)),
};

export const unsupportedFlags: FlagTable = {
  v: { ...checkedBy(integer, ignoredFlag('LEVEL')), shorthand: 'v' },
  ...defineFlags(ignoredSwitches, checkedBy(boolean, ignoredFlag(''))),
  ...defineFlags(ignoredDurations, checkedBy(durationIn(-Infinity, Infinity))),
  ...defineFlags(ignoredIntegers, checkedBy(integer)),
  ...defineFlags(ignoredNumbers, checkedBy(number)),
  'endpoint-reconciler-type': checkedBy(oneOf('master-count', 'lease', 'none')),
  'logging-format': checkedBy(oneOf('text', 'json')),
  'storage-backend': checkedBy(oneOf('etcd3')),
  'storage-media-type': checkedBy(
    oneOf('application/json', 'application/yaml', 'application/vnd.kubernetes.protobuf'),
  ),
  ...defineFlags(ignoredValueFlags, ignoredFlag('VALUE')),
  ...defineFlags(deprecatedValueFlags, ignoredFlag('VALUE')),
  ...warnedFlags,
  ...defineFlags(rejectedValueFlags, rejectedFlag('VALUE')),
  // blocking-strict would have to fail requests whose audit event cannot be written.
  'audit-log-mode': restrictedFlag('batch', 'blocking'),
  'tls-min-version': restrictedFlag('VersionTLS10', 'VersionTLS11', 'VersionTLS12'),
};
