// Performs the action of a step, and checks its conditions.
import { ApiError } from '../../apiserver/apimachinery/api-error.js';
import { stringifyJson } from '../../apiserver/apimachinery/json/json.js';
import {
  isJsonObject,
  type Json,
  type KubeObject,
} from '../../apiserver/apimachinery/kube-object.js';
import type { LocalClient } from '../../apiserver/apimachinery/local-client-types.js';
import { describeFailure } from '../../cluster/describe-failure.js';
import { inNamespace, type Environment } from './environment.js';
import { Command } from '../command.js';
import type { Action, WaitCondition, Step } from './scenario.js';
import { InconclusiveError } from './settings.js';

export interface ActionContext {
  readonly environment: Environment;
  readonly namespace: string;
  /** Waits before a retry. It rejects when the run ends. */
  readonly pause: () => Promise<void>;
  readonly signal: AbortSignal;
}

const writeOptions = { fieldManager: 'frontdesk', fieldValidation: 'Strict' } as const;
/** A webhook may not be listening yet, and a new CRD is not served at once. */
const maxRetries = 300;
const maxOutputLines = 20;

const hasCode = (error: unknown, code: number): boolean =>
  error instanceof ApiError && error.code === code;

/** @throws InconclusiveError if the cluster rejects a manifest or the command fails. */
export async function performAction(
  action: Exclude<Action, { type: 'start' }>,
  context: ActionContext,
): Promise<void> {
  const { environment, namespace, pause } = context;
  if (action.type === 'run') return runCommand(action, context);
  if (action.type === 'advanceTime') return environment.controls.advanceTime(action.ms);
  const { type, manifests } = action;
  const hasCrd = manifests.some(({ object }) => object.kind === 'CustomResourceDefinition');
  // Objects are deleted before the objects that they may depend on.
  for (const { object, source } of type === 'delete' ? [...manifests].reverse() : manifests) {
    for (let retries = 0; ; retries++) {
      try {
        await sendWrite(environment.client, type, inNamespace(object, namespace));
        break;
      } catch (error) {
        const isTransient = hasCode(error, 500) || (hasCrd && hasCode(error, 404));
        if (!isTransient || retries === maxRetries)
          throw new InconclusiveError(`${source}: ${describeFailure(error).line}`);
        await pause();
      }
    }
  }
}

function sendWrite(client: LocalClient, type: string, object: KubeObject): Promise<unknown> {
  if (type === 'apply') return client.apply(object, { ...writeOptions, force: true });
  if (type === 'patch') return client.patch(object, object, writeOptions);
  return client.delete(object, { propagationPolicy: 'Background' }).catch((error: unknown) => {
    if (!hasCode(error, 404)) throw error;
  });
}

async function runCommand(
  { command, directory }: Extract<Action, { type: 'run' }>,
  { environment, signal }: ActionContext,
): Promise<void> {
  const output: string[] = [];
  const onLine = (line: string): void => {
    if (output.push(line) > maxOutputLines) output.shift();
  };
  const options = { env: environment.stepEnv, cwd: directory, signal };
  const end = await new Command(command, { ...options, output: { type: 'lines', onLine } }).ended;
  if (end.type === 'not-started' || end.exitCode !== 0)
    throw new InconclusiveError(`the command ${end.description}`, output);
}

/** Returns a description of each condition that does not hold. */
export async function unmetConditions(
  { conditions }: Step,
  client: LocalClient,
  namespace: string,
): Promise<string[]> {
  const describe = async ({ object, isDeleted }: WaitCondition): Promise<string[]> => {
    const { kind, metadata } = object;
    const live = await client.get(inNamespace(object, namespace)).catch((error: unknown) => {
      if (!(error instanceof ApiError)) throw error;
      return error;
    });
    const subject = `${kind} ${metadata.name ?? ''}`;
    if (live instanceof ApiError)
      return isDeleted && live.code === 404 ? [] : [`${subject}: ${live.message}`];
    if (isDeleted) return [`${subject}: still exists`];
    return Object.entries(object)
      .filter(([name, expected]) => !matchesSubset(live[name], expected))
      .map(([name]) => `${subject}: ${name} is ${stringifyJson(live[name] ?? null).slice(0, 300)}`);
  };
  return (await Promise.all(conditions.map(describe))).flat();
}

/** Each item of an expected list must match some item. An expected null matches an unset field. */
function matchesSubset(actual: Json | undefined, expected: Json | undefined): boolean {
  if (Array.isArray(expected))
    return expected.every(
      (wanted) => Array.isArray(actual) && actual.some((item) => matchesSubset(item, wanted)),
    );
  if (!isJsonObject(expected)) return (actual ?? null) === expected;
  return (
    isJsonObject(actual) &&
    Object.entries(expected).every(([name, wanted]) => matchesSubset(actual[name], wanted))
  );
}
