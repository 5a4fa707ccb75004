// A kubelet replaces `$(NAME)` only with a variable that is defined earlier, and otherwise leaves
// it as typed. For example, `URL=http://$(HOST)` must come after `HOST`. installers/gitops/ also
// reports an undefined variable of Flux.
// https://kubernetes.io/docs/tasks/inject-data-application/define-interdependent-environment-variables/
import type { Container } from '../../../../simulation/behaviors/container-plan.ts';
import { allContainersOf } from '../../snapshot/pods.ts';
import type { Subject } from '../../snapshot/subject.ts';
import type { Problem, Rule } from '../rule.ts';
import { dataKeysOf } from '../shared/config-uses.ts';
import { correctTypo } from '../../../suggest-name.ts';

interface Facts {
  /** Whether nothing suggests a mistake, or a missing source of `envFrom` may define the variable. */
  readonly mayBeProvided?: boolean;
}

export const variableNotExpandedRule: Rule<Facts> = {
  name: 'variable-not-expanded',
  severity: 'warning',
  summary: 'A reference to a variable is not replaced with its value.',
  example:
    "`$(NODE)` is used above the definition of `NODE`, or is misspelled. Flux's `${TAG}` is undefined.",
  fix: 'Define it first.',
  checks: { object: checkVariables },
  assumptions: [
    {
      name: 'variable-is-provided',
      summary:
        'A webhook or a missing `envFrom` source defines the variable, or the program expands it.',
      explain: ({ mayBeProvided }) =>
        mayBeProvided &&
        'a webhook or a missing envFrom source defines it, or the program expands it',
    },
  ],
};

/** A `$(NAME)` in a container's spec. */
interface VariableUse {
  readonly name: string;
  /** Where it stands, such as `variable URL`. */
  readonly place: string;
  readonly isArgument: boolean;
  /** The variables of `env` that are defined before that place. */
  readonly earlierNames: readonly string[];
}

/** The first alternative consumes `$$`, which escapes a reference. */
const variableReference = /\$\$|\$\(([\w.-]+)\)/g;
const upperCaseName = /^[A-Z_][A-Z\d_]*$/;

const referencedNames = (text: string): string[] =>
  [...text.matchAll(variableReference)].flatMap((match) => match[1] ?? []);

function* variableUsesOf({ env = [], command = [], args = [] }: Container): Iterable<VariableUse> {
  const names = env.map(({ name }) => name);
  for (const [index, variable] of env.entries())
    for (const name of referencedNames(variable.value ?? ''))
      yield {
        name,
        place: `variable ${variable.name}`,
        isArgument: false,
        earlierNames: names.slice(0, index),
      };
  for (const name of [...command, ...args].flatMap(referencedNames))
    yield { name, place: 'the arguments', isArgument: true, earlierNames: names };
}

/** Returns the variables that `envFrom` defines, and whether one of its sources does not exist. */
function readEnvFrom(
  subject: Subject,
  { envFrom = [] }: Container,
): { importedNames: string[]; hasUnknownSource: boolean } {
  const importedNames: string[] = [];
  let hasUnknownSource = false;
  for (const { prefix = '', configMapRef, secretRef } of envFrom) {
    const kind = configMapRef ? 'ConfigMap' : 'Secret';
    const source = subject.find(kind, subject.namespace, (configMapRef ?? secretRef)?.name ?? '');
    importedNames.push(...dataKeysOf(source).map((key) => prefix + key));
    hasUnknownSource ||= source === undefined;
  }
  return { importedNames, hasUnknownSource };
}

/** A kubelet defines variables such as `WEB_SERVICE_HOST` and `WEB_PORT` for the Service `web`. */
function isServiceVariable(name: string, subject: Subject): boolean {
  return ['kubernetes', ...subject.names('Service', subject.namespace)].some((service) => {
    const prefix = service.toUpperCase().replaceAll('-', '_');
    return name.startsWith(`${prefix}_SERVICE_`) || name.startsWith(`${prefix}_PORT`);
  });
}

/**
 * Whether the use may be a shell's command substitution, such as `$(date)` in a script.
 * @param similarName A defined variable that the name may misspell.
 */
function mayBeShellCommand(
  { name, isArgument }: VariableUse,
  similarName: string | undefined,
): boolean {
  if (!isArgument || upperCaseName.test(name)) return false;
  // `$(db_hots)` beside a variable `db_host` is a typo. A command would hardly resemble a name of
  // several words by chance.
  const resemblesMultiWordVariable = similarName?.includes('_') === true;
  return !resemblesMultiWordVariable;
}

function adviseOn(name: string, isDefinedLater: boolean, similarName: string | undefined): string {
  if (isDefinedLater) return `; ${name} must be defined before it is used`;
  return similarName === undefined ? '' : `; did you mean $(${similarName})?`;
}

function* checkVariables(subject: Subject): Iterable<Problem<Facts>> {
  for (const container of allContainersOf(subject.pod)) yield* checkContainer(subject, container);
}

function* checkContainer(subject: Subject, container: Container): Iterable<Problem<Facts>> {
  const { importedNames, hasUnknownSource } = readEnvFrom(subject, container);
  for (const use of variableUsesOf(container)) {
    const { name, place, earlierNames } = use;
    const definedNames = [...importedNames, ...earlierNames];
    if (definedNames.includes(name) || isServiceVariable(name, subject)) continue;
    // No earlier variable has this name, so one that has it comes too late.
    const isDefinedLater = (container.env ?? []).some((variable) => variable.name === name);
    const similarName = correctTypo(name, definedNames);
    if (!isDefinedLater && mayBeShellCommand(use, similarName)) continue;

    const isMistake = isDefinedLater || similarName !== undefined;
    yield {
      message: `$(${name}) stays as typed in ${place} of container ${container.name}`,
      advice: adviseOn(name, isDefinedLater, similarName),
      mayBeProvided: !isMistake || hasUnknownSource,
    };
  }
}
