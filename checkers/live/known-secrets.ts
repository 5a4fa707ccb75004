// Collects the Secrets of a checker's clusters, so that one `Redactor` can remove their values from
// its output. A message may quote any field of any object, a chart may repeat a password in a
// command, and a controller may log one.
import {
  getObject,
  getObjects,
  getStringMap,
} from '../../apiserver/apimachinery/field-accessors.js';
import type { JsonObject, KubeObject } from '../../apiserver/apimachinery/kube-object.js';
import { Redactor } from '../../console/report/redactor.js';
import type { ClusterRecorder } from './recorder.js';

export class KnownSecrets {
  /** The name and data of each version of each Secret, by its JSON, since clusters share many. */
  readonly #secrets = new Map<string, JsonObject>();
  /**
   * These words are never hidden. Messages must name objects, keys and ports, even if a default
   * password is the word `password`, or a Secret holds the port of a database.
   */
  readonly #publicWords = new Set<string>();
  #redactor: Redactor | undefined;

  /** Adds every version of the Secrets that a cluster has stored. */
  addCluster(recorder: ClusterRecorder): void {
    for (const { latest } of recorder.records)
      for (const word of [latest.metadata.name, ...portsOf(latest)]) this.#publicWords.add(word);
    for (const { writes } of recorder.list({ group: '', kind: 'Secret' }))
      for (const { object } of writes) this.addSecret(object);
    this.#redactor = undefined;
  }

  /** Adds a Secret that may never have been stored, such as a manifest that the server rejects. */
  addSecret(secret: KubeObject): void {
    // No message quotes the Secret in which Helm stores a release, which is large and compressed.
    if (secret['type'] === 'helm.sh/release.v1') return;
    const data = { ...getStringMap(secret, 'data') };
    for (const [key, text] of Object.entries(getStringMap(secret, 'stringData')))
      data[key] = Buffer.from(text).toString('base64');
    const stored = { metadata: { name: secret.metadata.name }, data };
    this.#secrets.set(JSON.stringify(stored), stored);
    for (const key of Object.keys(data)) this.#publicWords.add(key);
    this.#redactor = undefined;
  }

  /** The first call after an addition takes time in proportion to all values so far. */
  readonly redact = (text: string): string => {
    this.#redactor ??= new Redactor(this.#secrets.values(), this.#publicWords);
    return this.#redactor.text(text);
  };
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
