// Builds the scenario from a YAML file (--scenario) or from manifests (--sample). For example,
// `--sample a.yaml --sample b.yaml` gives these steps: 0 starts the controller, 1 applies a.yaml,
// 2 applies b.yaml, and 3 deletes the objects of both.
import { existsSync } from 'node:fs';
import { dirname, relative, resolve } from 'node:path';
import { parseGoDuration } from '../../../apiserver/apimachinery/duration.ts';
import type { Json } from '../../../apiserver/apimachinery/kube-object.ts';
import {
  readDocuments,
  toManifests,
  type SourceManifest,
} from '../../../apiserver/apimachinery/manifest-reader.ts';
import { validateInput } from '../../../apiserver/schema/validate-input.ts';
import { describeFailure } from '../../../client/describe-failure.ts';
import { inApplyOrder } from '../../../client/apply/apply-order.ts';
import { loadSources } from '../../../cluster/server/initial-objects/manifests.ts';
import { InputError, isString } from '../../../runtime/options/fields.ts';
import { UsageError } from '../../../runtime/options/flag-parser.ts';
import { readInputFile } from '../../../runtime/files/read-input.ts';
import { toPodProgramRule, type PodProgramEntry } from '../model/rule-flags.ts';
import type { Action, Scenario, Step } from '../model/scenario.ts';
import type { Sample } from './samples.ts';
import { inShell } from './shell-commands.ts';

const startStep = (): Step => ({
  number: 0,
  title: 'start the controller',
  action: { type: 'start' },
  conditions: [],
});

const defaults: Omit<Scenario, 'steps'> = {
  ignore: [],
  disableControllers: [],
  optionalPermissions: [],
  webhooks: undefined,
  exec: [],
  podPrograms: [],
};

/** Splits `a.yaml,b.yaml` into its paths, unless a file has that very name. */
export const splitPaths = (value: string): string[] =>
  existsSync(value) ? [value] : value.split(',');

export function scenarioFromSamples(samples: readonly Sample[]): Scenario {
  const steps = [startStep()];
  const all: SourceManifest[] = [];
  const add = (title: string, action: Action): void => {
    steps.push({ number: steps.length, title, action, conditions: [] });
  };
  for (const { path, ...sample } of samples) {
    const manifests = validateAndSort(sample.manifests, path);
    all.push(...manifests);
    add(`apply ${path}`, { type: 'apply', manifests });
  }
  add('delete the samples', { type: 'delete', manifests: all });
  return { ...defaults, steps, unlistedFiles: samples.flatMap((it) => it.unlistedFiles) };
}

/**
 * Appends a step that creates again the objects that the last step deletes. If several samples
 * define one object, the last definition is used.
 */
export function withRecreation(scenario: Scenario): Scenario {
  const { steps } = scenario;
  const lastAction = steps.at(-1)?.action;
  const deleted = lastAction?.type === 'delete' ? lastAction.manifests : [];
  const lastVersions = new Map(deleted.map((manifest) => [objectKeyOf(manifest), manifest]));
  const manifests = inApplyOrder([...lastVersions.values()]);
  const step: Step = {
    number: steps.length,
    title: 'create the samples again',
    action: { type: 'apply', manifests },
    conditions: [],
    isRecreation: true,
  };
  return { ...scenario, steps: [...steps, step] };
}

/** Returns a key such as `apps/Deployment/default/web`, which is the same in each API version. */
function objectKeyOf({ object: { apiVersion, kind, metadata } }: SourceManifest): string {
  return [apiVersion.replace(/\/.*/, ''), kind, metadata.namespace, metadata.name].join('/');
}

function validateAndSort(manifests: readonly SourceManifest[], path: string): SourceManifest[] {
  if (manifests.length === 0) throw new UsageError(`no objects in ${path}`);
  for (const { object, source } of manifests)
    if (typeof object.metadata.name !== 'string' || object.metadata.name === '')
      throw new UsageError(`${source}: metadata.name must be set`);
  return inApplyOrder(manifests);
}

/** @throws UsageError that names the file and the invalid field. */
export async function loadScenario(path: string): Promise<Scenario> {
  const warn = (warning: string) => process.stderr.write(`Warning: ${warning}\n`);
  const documents = readDocuments(readInputFile(path), path, warn);
  try {
    if (documents.length !== 1) throw new Error(`expected one document, not ${documents.length}`);
    return await parseScenario(documents[0]?.value, dirname(path));
  } catch (error) {
    throw new UsageError(`${path}: ${describeFailure(error).line}`);
  }
}

/** The content of a file, as schemas/scenario.schema.json describes it. */
interface ScenarioFile extends Partial<Omit<Scenario, 'steps' | 'podPrograms'>> {
  readonly podPrograms?: readonly PodProgramEntry[];
  readonly steps: readonly StepEntry[];
}

/** An item of `steps`. It has exactly one field, as in `apply: a.yaml` or `advanceTime: 1h`. */
interface StepEntry extends Readonly<Record<string, Json | undefined>> {
  readonly run?: string | string[];
  readonly advanceTime?: string;
}

async function parseScenario(document: Json | undefined, directory: string): Promise<Scenario> {
  const file = validateInput<ScenarioFile>('scenario', document);
  const steps = [startStep()];
  for (const [index, entry] of file.steps.entries())
    await addEntry(steps, entry, index + 1, directory).catch((error: unknown) => {
      throw new InputError(`steps[${index}]: ${describeFailure(error).line}`);
    });
  if (steps.length === 1) throw new InputError('steps: expected a step other than a wait');
  const podPrograms = (file.podPrograms ?? []).map((entry) => toPodProgramRule(entry, directory));
  return { ...defaults, ...file, steps, podPrograms };
}

const cutAfterFirstLine = (text: string): string => text.trim().replace(/\n.*/s, ' …');

/** Appends the step of an entry or, for a wait, adds its conditions to the last step. */
async function addEntry(
  steps: Step[],
  entry: StepEntry,
  number: number,
  directory: string,
): Promise<void> {
  // The entry's only field gives both: `apply: a.yaml` has the type `apply` and the value `a.yaml`.
  const [type = '', value = null] = Object.entries(entry)[0] ?? [];
  const addStep = (summary: string, action: Action): void => {
    // A string appears in the title as written: `apply a.yaml`. For another value, such as an inline
    // manifest, the summary takes its place: `apply ConfigMap web`.
    const text = isString(value) ? cutAfterFirstLine(value) : summary;
    steps.push({ number, title: `${type} ${text}`, action, conditions: [] });
  };
  const { run, advanceTime } = entry;
  if (run !== undefined) {
    const isEmpty = [run].flat().every((word) => word === '');
    if (isEmpty) throw new InputError('run: expected a command');
    const command = isString(run) ? inShell(run) : run;
    addStep(command.join(' '), { type: 'run', command, directory });
  } else if (advanceTime !== undefined) {
    addStep(advanceTime, { type: 'advanceTime', ms: parseGoDuration(advanceTime) ?? 0 });
  } else if (type === 'apply' || type === 'patch' || type === 'delete') {
    const manifests = await readManifestsOf(type, value, directory);
    const names = manifests.map(({ object }) => `${object.kind} ${object.metadata.name ?? ''}`);
    addStep(names.join(', '), { type, manifests });
  } else {
    // The remaining types are `wait` and `waitForDeletion`.
    const manifests = await readManifestsOf(type, value, directory);
    const isDeleted = type === 'waitForDeletion';
    steps.at(-1)?.conditions.push(...manifests.map(({ object }) => ({ object, isDeleted })));
  }
}

/** The value of a field such as `apply` is a manifest, or a path relative to the scenario. */
async function readManifestsOf(
  field: string,
  value: Json,
  directory: string,
): Promise<SourceManifest[]> {
  if (!isString(value)) return validateAndSort(toManifests(value, field), field);
  const path = relative('.', resolve(directory, value)) || '.';
  return validateAndSort(await loadSources([path]), path);
}
