// What a cluster holds from the start because its owner says so: custom resources first, until they are served, then
// namespaces, then the rest in the order given.
import { isDeepStrictEqual } from 'node:util';
import { ApiError } from '../../object/api-error.js';
import { stringifyJson } from '../../object/json.js';
import { isJsonObject, type Json, type KubeObject } from '../../object/kube-object.js';
import type { LocalClient, Stored } from '../../object/local-client.js';
import { ClusterError } from '../cluster-error.js';
import type { SourceManifest as Manifest } from '../../object/manifest-reader.js';
import { nameOf, loadSources, type ManifestSource } from './manifests.js';

export interface InitialObjects {
  readonly crds: readonly ManifestSource[];
  readonly objects: readonly ManifestSource[];
}

const definitionKind = 'CustomResourceDefinition';

/** Rejects with ClusterError; an aborted signal ends the wait for definitions, without an error. */
export async function createInitialObjects(
  client: LocalClient,
  { crds, objects }: InitialObjects,
  signal?: AbortSignal,
): Promise<void> {
  const [definitions, others] = await Promise.all([
    loadSources(crds).catch((error: unknown) => Promise.reject(wrong('crds', error))),
    loadSources(objects).catch((error: unknown) => Promise.reject(wrong('objects', error))),
  ]);
  const given = definitions.filter(isWhole);
  if (crds.length > 0 && given.length === 0) {
    throw wrong('crds', new Error(`no ${definitionKind} in ${crds.map(nameOf).join(', ')}`));
  }
  const isDefinition = ({ object }: Manifest): boolean => object.kind === definitionKind;
  const isNamespace = ({ object }: Manifest): boolean =>
    object.kind === 'Namespace' && object.apiVersion === 'v1';
  const rest = others.filter((manifest) => !isDefinition(manifest));
  const create = (option: keyof InitialObjects, manifests: readonly Manifest[]): Promise<void> =>
    createAll(client, manifests).catch((error: unknown) => Promise.reject(wrong(option, error)));
  await create('crds', given);
  await create('objects', others.filter(isDefinition));
  await untilServed(client, [...given, ...others.filter(isDefinition)], signal);
  await create('objects', rest.filter(isNamespace));
  await create(
    'objects',
    rest.filter((manifest) => !isNamespace(manifest)),
  );
}

/** Beside its definitions kubebuilder keeps patches of them, which say little but their names. */
function isWhole({ object }: Manifest): boolean {
  const { spec } = object as { spec?: Json }; // as: a field like any other
  return object.kind === definitionKind && isJsonObject(spec) && spec['group'] !== undefined;
}

/** Of a run: objects that are written together cost half. */
const runLengthMax = 50;

async function createAll(client: LocalClient, manifests: readonly Manifest[]): Promise<void> {
  for (const run of runsOf(manifests)) {
    const created = run.map((manifest) => createOne(client, manifest));
    // Of several mistakes the first one is told.
    for (const outcome of await Promise.allSettled(created))
      if (outcome.status === 'rejected') throw outcome.reason;
  }
}

/** Neighbours of one kind do not rely on each other, as a Pod does on its PriorityClass; one that comes twice does. */
function* runsOf(manifests: readonly Manifest[]): Iterable<readonly Manifest[]> {
  let run: Manifest[] = [];
  let ids = new Set<string>();
  let last = '';
  for (const manifest of manifests) {
    const { apiVersion, kind, metadata } = manifest.object;
    const id = `${metadata.namespace ?? 'default'}/${metadata.name ?? ''}`;
    if (`${apiVersion} ${kind}` !== last || ids.has(id) || run.length === runLengthMax) {
      if (run.length > 0) yield run;
      run = [];
      ids = new Set();
      last = `${apiVersion} ${kind}`;
    }
    run.push(manifest);
    ids.add(id);
  }
  if (run.length > 0) yield run;
}

async function createOne(client: LocalClient, { object, source }: Manifest): Promise<void> {
  try {
    await create(client, withoutHistory(object));
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    const name = object.metadata.name ?? '';
    throw new Error(`${source}: ${object.kind} ${name}: ${why}`, { cause: error });
  }
}

function wrong(option: keyof InitialObjects, cause: unknown): ClusterError {
  const why = cause instanceof Error ? cause.message : String(cause);
  return new ClusterError(`${option}: ${why}`, { option, cause });
}

/** A durable cluster has them from its last start. */
async function create(client: LocalClient, object: KubeObject): Promise<void> {
  const options = { fieldManager: 'frontdesk', fieldValidation: 'Strict' } as const;
  const stored = await client.create(object, options).catch((error: unknown) => {
    if (!(error instanceof ApiError) || error.reason !== 'AlreadyExists') throw error;
    return client.apply(object, { ...options, force: true });
  });
  await writeStatus(client, object, stored);
}

/** A status is not taken with the rest of an object; whoever writes one into a manifest wants it, though. */
async function writeStatus(
  client: LocalClient,
  { status }: KubeObject,
  stored: Stored<KubeObject>,
): Promise<void> {
  if (status === undefined || isDeepStrictEqual(status, stored['status'])) return;
  await client.subresource(stored, 'status').update({ ...stored, status });
}

/** What a server says of its own copy: manifests are often taken from one. */
const ofServer = ['uid', 'resourceVersion', 'generation', 'creationTimestamp', 'managedFields'];

function withoutHistory(object: KubeObject): KubeObject {
  const fields = Object.entries(object.metadata).filter(([name]) => !ofServer.includes(name));
  return { ...object, metadata: Object.fromEntries(fields) };
}

/** A definition's resources are served from the very moment in which it is established. */
async function untilServed(
  client: LocalClient,
  definitions: readonly Manifest[],
  signal: AbortSignal | undefined,
): Promise<void> {
  const waiting = new Set(definitions.map(({ object }) => object.metadata.name));
  if (waiting.size === 0) return;
  const kind = { apiVersion: 'apiextensions.k8s.io/v1', kind: definitionKind };
  for await (const { object } of client.watch(kind, { signal })) {
    const { name } = object.metadata;
    if (!waiting.has(name)) continue;
    const refusal = conditionOf(object, 'NamesAccepted', 'False');
    if (refusal !== undefined) throw new Error(`${definitionKind} ${name}: ${refusal}`);
    if (conditionOf(object, 'Established', 'True') !== undefined) waiting.delete(name);
    if (waiting.size === 0) return;
  }
}

/** Its message. */
function conditionOf({ status }: KubeObject, type: string, is: string): string | undefined {
  const conditions = isJsonObject(status) ? status['conditions'] : undefined;
  if (!Array.isArray(conditions)) return undefined;
  const found = conditions
    .filter(isJsonObject)
    .find((one) => one['type'] === type && one['status'] === is);
  return found && stringifyJson(found['message'] ?? '');
}
