// Removes the values of Secrets from the report of `frontdesk try`. A message may quote any field
// of any object, and a chart may repeat a password in a command or a probe. The values come from
// the Secrets that were stored during the run, and from those that were sent but rejected.
import {
  getObject,
  getObjects,
  getStringMap,
} from '../../../apiserver/apimachinery/field-accessors.js';
import type { JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import { Redactor } from '../../../console/report/redactor.js';
import { isReleaseRecord } from '../snapshot/snapshot.js';
import type { Trial } from '../trial/trial.js';
import type { TryReport } from '../types.js';

/** Returns a Secret's manifest as the server would store it, with `stringData` merged into `data`. */
function withEncodedData(secret: KubeObject): JsonObject {
  const data = { ...getStringMap(secret, 'data') };
  for (const [key, text] of Object.entries(getStringMap(secret, 'stringData')))
    data[key] = Buffer.from(text).toString('base64');
  return { metadata: { name: secret.metadata.name }, data };
}

/** Returns the port numbers that a Service or a Pod declares. */
function portsOf(object: KubeObject): string[] {
  const specAndContainers = [
    getObject(object, 'spec'),
    ...getObjects(object, 'spec', 'containers'),
  ];
  return specAndContainers
    .flatMap((part) => getObjects(part, 'ports'))
    .flatMap(({ port, targetPort, containerPort }) => [port, targetPort, containerPort])
    .filter((port) => typeof port === 'number')
    .map(String);
}

function createRedactor(trials: readonly Trial[]): Redactor {
  const records = trials.flatMap(({ cluster }) => cluster.recorder.records);
  const stored = trials
    .flatMap(({ cluster }) => cluster.recorder.list({ group: '', kind: 'Secret' }))
    .flatMap(({ writes }) => writes.map(({ object }) => object))
    // No message quotes the Secret in which Helm stores a release, which is large and compressed.
    .filter((secret) => !isReleaseRecord(secret));
  const sent = trials.flatMap(({ sentSecrets }) => sentSecrets);
  const secrets = [...stored, ...sent].map(withEncodedData);
  // These words are never hidden. Messages must name objects, keys and ports, even if a default
  // password is the word `password`, or a Secret holds the port of a database.
  const publicWords = [
    ...records.map(({ latest }) => latest.metadata.name),
    ...records.flatMap(({ latest }) => portsOf(latest)),
    ...secrets.flatMap((secret) => Object.keys(getStringMap(secret, 'data'))),
  ];
  return new Redactor(secrets, publicWords);
}

/** Each field of the report that has free text must be handled here. */
export function redactReport(report: TryReport, trials: readonly Trial[]): TryReport {
  const redactor = createRedactor(trials);
  const redact = (text: string): string => redactor.text(text);
  const redactMessage = <T extends { message: string }>(item: T): T => ({
    ...item,
    message: redact(item.message),
  });
  const { command, lowestRelease } = report;
  const waitingFor = command?.waitingFor?.map((it) => ({ ...it, reason: redact(it.reason) }));
  return {
    ...report,
    command: command && {
      ...command,
      args: command.args.map(redact),
      ...(waitingFor && { waitingFor }),
    },
    errors: report.errors.map(redact),
    workloads: report.workloads.map((workload) => ({
      ...workload,
      reasons: workload.reasons.map(redact),
      warnings: workload.warnings.map(redact),
    })),
    findings: report.findings.map(redactMessage),
    notes: report.notes.map(redactMessage),
    lowestRelease: lowestRelease && {
      ...lowestRelease,
      reason: lowestRelease.reason && redact(lowestRelease.reason),
    },
  };
}
