// Performs one step of the user's test scenario: it applies, patches or deletes manifests, runs a
// command, or advances the cluster's clock. It also checks the step's wait conditions. Each is a
// partial manifest that the live object must match, such as one with `status: {phase: Ready}`.
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import { joinPath } from '../../../apiserver/apimachinery/json/diff.ts';
import { stringifyJson } from '../../../apiserver/apimachinery/json/json.ts';
import {
  isJsonObject,
  type Json,
  type KubeObject,
} from '../../../apiserver/apimachinery/kube-object.ts';
import type { LocalClient } from '../../../apiserver/apimachinery/local-client-types.ts';
import type { SourceManifest } from '../../../apiserver/apimachinery/manifest-reader.ts';
import { withoutNulls } from '../../../client/apply/apply-object.ts';
import { isolatedEnvironment } from '../../../apiserver/kubeconfig/isolated-environment.ts';
import { describeFailure } from '../../../client/describe-failure.ts';
import { isCrd } from '../../../client/apply/apply-order.ts';
import { Command } from '../../command.ts';
import type { Difference } from '../model/difference.ts';
import { InconclusiveError } from '../model/errors.ts';
import { unnamedItem } from '../model/field-path.ts';
import { formatKey } from '../model/object-key.ts';
import { inNamespace, type Action, type Step, type WaitCondition } from '../model/scenario.ts';
import { keyOfItem } from '../normalize/flatten.ts';
import type { Environment } from './environment.ts';
import type { Settings } from './settings.ts';

interface RunContext {
  readonly environment: Environment;
  readonly settings: Settings;
}

export interface ActionContext extends RunContext {
  /** Rejects when the run ends. */
  readonly waitBeforeRetry: () => Promise<void>;
  readonly signal: AbortSignal;
}

const writeOptions = { fieldManager: 'frontdesk', fieldValidation: 'Strict' } as const;
const maxRetries = 300;
const maxOutputLines = 20;
const maxShownValueLength = 300;

const hasCode = (error: unknown, code: number): boolean =>
  error instanceof ApiError && error.code === code;

/** Server-side apply answers an unknown field or a wrong type with 500, as kube-apiserver does. */
export const isDecodingError = ({ message }: ApiError): boolean =>
  /failed to create typed patch object|strict decoding error/.test(message);

export class RejectedManifestError extends InconclusiveError {
  readonly object: KubeObject;
  readonly apiError: ApiError;

  constructor({ object, source }: SourceManifest, apiError: ApiError) {
    super(`${source}: ${describeFailure(apiError).line}`);
    this.object = object;
    this.apiError = apiError;
  }
}

/** @throws InconclusiveError if the cluster rejects a manifest or the command fails. */
export async function performAction(
  action: Exclude<Action, { type: 'start' }>,
  context: ActionContext,
): Promise<void> {
  if (action.type === 'run') return runCommand(action, context);
  if (action.type === 'advanceTime') return context.environment.controls.advanceTime(action.ms);
  return writeManifests(action, context);
}

async function writeManifests(
  { type, manifests }: Extract<Action, { manifests: unknown }>,
  { environment, settings, waitBeforeRetry }: ActionContext,
): Promise<void> {
  const hasCrd = manifests.some(({ object }) => isCrd(object));
  // A webhook may not be listening yet (500), and a new CRD or schema is not served at once.
  const isTransient = (error: ApiError): boolean =>
    error.code === 404 || isDecodingError(error) ? hasCrd : error.code === 500;
  // A manifest may depend on earlier ones, so they are deleted in reverse order.
  const ordered = type === 'delete' ? manifests.toReversed() : manifests;
  for (const { object, source } of ordered) {
    const { namespace } = object.metadata;
    if (type === 'apply' && namespace && settings.sampleNamespaces.has(namespace))
      await createNamespace(environment, namespace);
    for (let retries = 0; ; retries++) {
      try {
        await sendWrite(environment.client, type, inNamespace(object, settings.namespace));
        break;
      } catch (error) {
        if (!(error instanceof ApiError))
          throw new InconclusiveError(`${source}: ${describeFailure(error).line}`);
        if (!isTransient(error) || retries === maxRetries)
          throw new RejectedManifestError({ object, source }, error);
        await waitBeforeRetry();
      }
    }
  }
}

/** The namespace counts as part of the set-up, so no step deletes it. */
async function createNamespace({ cluster }: Environment, name: string): Promise<void> {
  await cluster
    .adminClient('frontdesk-setup')
    .create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } })
    .catch((error: unknown) => {
      // Either the namespace exists, or the write of the manifest reports that it does not.
      if (!(error instanceof ApiError)) throw error;
    });
}

function sendWrite(client: LocalClient, type: string, object: KubeObject): Promise<unknown> {
  if (type === 'apply') return applyObject(client, object);
  if (type === 'patch') {
    // The manifest both names the object and holds the fields to change.
    const patch = object;
    return client.patch(object, patch, writeOptions);
  }
  return client.delete(object, { propagationPolicy: 'Background' }).catch((error: unknown) => {
    if (!hasCode(error, 404)) throw error;
  });
}

/**
 * Server-side apply rejects a null that the schema does not allow, such as an empty `tls:`. Samples
 * are written for `kubectl apply`, which drops it. A null that the server accepts is kept.
 */
export async function applyObject(
  client: LocalClient,
  object: KubeObject,
  { dryRun = false } = {},
): Promise<unknown> {
  const options = { ...writeOptions, force: true, dryRun };
  try {
    return await client.apply(object, options);
  } catch (error) {
    // Safe because only fields that are null have been removed.
    const cleaned = withoutNulls(object) as KubeObject;
    const hasNulls = stringifyJson(cleaned) !== stringifyJson(object);
    if (!hasCode(error, 422) || !hasNulls) throw error;
    return client.apply(cleaned, options);
  }
}

async function runCommand(
  { command, directory }: Extract<Action, { type: 'run' }>,
  { environment, signal }: ActionContext,
): Promise<void> {
  const output: string[] = [];
  const onLine = (line: string): void => {
    output.push(line);
    if (output.length > maxOutputLines) output.shift();
  };
  const options = { env: isolatedEnvironment(environment.kubeconfigPath), cwd: directory, signal };
  const end = await new Command(command, { ...options, output: { type: 'lines', onLine } }).ended;
  if (end.type === 'not-started' || end.exitCode !== 0)
    throw new InconclusiveError(`the command ${end.description}`, output);
}

/** Resolves to the live object, or to the API's error, such as a 404. */
const getOrError = ({ environment, settings }: RunContext, object: KubeObject) =>
  environment.client
    .get<KubeObject>(inNamespace(object, settings.namespace))
    .catch((error: unknown) => {
      if (!(error instanceof ApiError)) throw error;
      return error;
    });

/** Whether an object that the step deletes still exists. */
export async function isDeleting(run: RunContext, { action }: Step): Promise<boolean> {
  const manifests = action.type === 'delete' ? action.manifests : [];
  const reads = manifests.map(({ object }) => getOrError(run, object));
  return (await Promise.all(reads)).some((result) => !(result instanceof ApiError));
}

/** Describes each condition that does not hold. */
export async function unmetConditions(
  run: RunContext,
  { conditions }: Step,
): Promise<Difference[]> {
  const check = async (condition: WaitCondition): Promise<Difference[]> => {
    const { object } = condition;
    const live = await getOrError(run, object);
    const key = formatKey(object.kind, undefined, object.metadata.name ?? '');
    return describeUnmet(condition, live).map((mismatch) => ({
      type: 'condition',
      object: key,
      mismatch,
      message: `${key}: ${mismatch}`,
    }));
  };
  return (await Promise.all(conditions.map(check))).flat();
}

/** Returns no lines if the condition holds. */
function describeUnmet(condition: WaitCondition, live: KubeObject | ApiError): string[] {
  const { object: expected, isDeleted: expectsDeletion } = condition;
  if (live instanceof ApiError) return expectsDeletion && live.code === 404 ? [] : [live.message];
  if (expectsDeletion) return ['still exists'];
  const rootPath = '';
  return findMismatches(rootPath, live, expected);
}

const show = (value: Json | undefined): string =>
  value === undefined || value === null
    ? 'unset'
    : stringifyJson(value).slice(0, maxShownValueLength);

/**
 * Describes where a live value lacks what a wait condition expects, as in `status.phase is
 * "Pending", expected "Ready"`. Each item of an expected list must match some live item, and an
 * expected empty list requires an empty or unset one. An expected null matches an unset field.
 */
export function findMismatches(path: string, actual: Json | undefined, expected?: Json): string[] {
  const mismatch = `${path} is ${show(actual)}, expected ${show(expected)}`;
  if (isJsonObject(expected)) {
    if (!isJsonObject(actual)) return [mismatch];
    return Object.entries(expected).flatMap(([name, wanted]) =>
      findMismatches(joinPath(path, name), actual[name], wanted),
    );
  }
  if (Array.isArray(expected)) {
    const items = actual ?? [];
    if (!Array.isArray(items) || (expected.length === 0 && items.length > 0)) return [mismatch];
    return expected.flatMap((wanted) => findItemMismatches(path, actual, wanted));
  }
  if ((actual ?? null) === (expected ?? null)) return [];
  // YAML reads an unquoted True or 80 as a boolean or a number.
  const isUnquoted =
    typeof actual === 'string' && typeof expected !== 'string' && expected !== null;
  const hint = '; the field is a string, so quote the value, as in "True" instead of True';
  return [isUnquoted ? mismatch + hint : mismatch];
}

/** Returns no lines if some item of the live list, which may be unset, matches the wanted item. */
function findItemMismatches(path: string, liveList: Json | undefined, wanted: Json): string[] {
  const items = Array.isArray(liveList) ? liveList : [];
  const isPresent = items.some((item) => findMismatches(path, item, wanted).length === 0);
  if (isPresent) return [];
  // An item with the wanted name or type gives a more precise message than the whole list.
  const key = keyOfItem(wanted);
  const sameKeyItem = items.find((item) => keyOfItem(item) === key);
  if (key === unnamedItem || sameKeyItem === undefined)
    return [`${path} is ${show(liveList)}, expected an item ${show(wanted)}`];
  return findMismatches(`${path}[${key}]`, sameKeyItem, wanted);
}
