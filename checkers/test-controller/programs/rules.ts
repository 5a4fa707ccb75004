// Applies the rules of --pod-program: which one a container matches, and what it then runs.
import { statSync } from 'node:fs';
import { posix, resolve } from 'node:path';
import { controllerOf, type Pod } from '../../../apiserver/kinds/objects.ts';
import { findProgram } from '../../../runtime/process/programs.ts';
import { matchesPattern } from '../../../runtime/text/wildcard.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import type { PodProgramRule } from '../model/scenario.ts';
import type { PodPlan } from '../pod/plan.ts';
import type { Container } from '../pod/pod-spec.ts';

export const matchesContainer = (
  { match }: PodProgramRule,
  { metadata }: Pod,
  container: Container,
): boolean =>
  matchesPattern(match.image, container.image ?? '') &&
  matchesPattern(match.namespace, metadata.namespace ?? '') &&
  matchesPattern(match.pod, metadata.name) &&
  matchesPattern(match.container, container.name);

/** A Deployment names its ReplicaSets after itself and the hash of their template. */
export function isControllerContainer(plan: PodPlan, pod: Pod, { name }: Container): boolean {
  const { namespace, labels } = pod.metadata;
  const replicaSet = `${plan.deployment}-${labels?.['pod-template-hash'] ?? ''}`;
  return (
    namespace === plan.namespace &&
    controllerOf(pod)?.name === replicaSet &&
    name === plan.container
  );
}

export const programNameOf = ({ program, command }: PodProgramRule): string =>
  program ?? command?.[0] ?? '';

/** Returns the absolute path of the rule's program, or undefined if there is no such executable. */
export const locateProgram = (rule: PodProgramRule): string | undefined =>
  findProgram(programNameOf(rule), { cwd: rule.directory });

/** Returns the file of this machine that a word of the rule's `command` names, also after a `=`. */
export const findFileNamedBy = (rule: PodProgramRule, word: string): string | undefined =>
  [word, word.slice(word.indexOf('=') + 1)]
    .map((path) => resolve(rule.directory, path))
    .find((path) => fallBackOnError(false, () => statSync(path).isFile()));

/** Returns the paths that decide which code the rule runs. No volume may change them. */
export const listPathsOf = (rule: PodProgramRule): string[] => [
  locateProgram(rule) ?? resolve(rule.directory, programNameOf(rule)),
  resolve(rule.directory),
  ...(rule.command ?? []).flatMap((word) => findFileNamedBy(rule, word) ?? []),
];

/** Returns the words after the program, in which `$(NAME)` has not been expanded yet. */
export function argumentsOf(
  rule: PodProgramRule,
  { command = [], args = [] }: Pick<Container, 'command' | 'args'>,
): string[] {
  if (rule.command !== undefined) return rule.command.slice(1);
  if (command.length > 0) return [...command.slice(1), ...args];
  // Many images have an entrypoint that runs its arguments, as in `args: [redis-server, --port, 1]`.
  const startsWithProgram = posix.basename(args[0] ?? '') === posix.basename(programNameOf(rule));
  return args.slice(startsWithProgram ? 1 : 0);
}
