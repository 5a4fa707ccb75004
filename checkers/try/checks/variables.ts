// The rule `variable-not-expanded`. A kubelet replaces `$(NAME)` only with a variable that is defined
// earlier, and otherwise leaves it as typed.
// https://kubernetes.io/docs/tasks/inject-data-application/define-interdependent-environment-variables/
import type { Container } from '../../../simulation/behaviors/container-plan.js';
import { serviceVariable } from '../../../simulation/behaviors/environment.js';
import { allContainersOf } from '../pods.js';
import type { TryProblem } from '../problem.js';
import { dataKeysOf } from './config-uses.js';
import type { Subject } from './subject.js';
import { correctTypo } from './suggest.js';

/** A `$(NAME)` in a container's spec. */
interface VariableUse {
  readonly name: string;
  /** Where it stands, such as `variable URL`. */
  readonly place: string;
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
      yield { name, place: `variable ${variable.name}`, earlierNames: names.slice(0, index) };
  for (const name of [...command, ...args].flatMap(referencedNames))
    yield { name, place: 'the arguments', earlierNames: names };
}

/** Returns the variables that `envFrom` defines, and whether one of its sources does not exist. */
function readEnvFrom(subject: Subject, { envFrom = [] }: Container) {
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

export function* checkVariables(subject: Subject): Iterable<TryProblem> {
  for (const container of allContainersOf(subject.pod)) {
    const { importedNames, hasUnknownSource } = readEnvFrom(subject, container);
    for (const { name, place, earlierNames } of variableUsesOf(container)) {
      const defined = [...importedNames, ...earlierNames];
      if (defined.includes(name) || serviceVariable.test(name)) continue;
      const isDefinedLater = (container.env ?? []).some((variable) => variable.name === name);
      // A shell's command substitution, such as `$(hostname)`, is in lower case.
      if (!isDefinedLater && !upperCaseName.test(name)) continue;
      const intended = correctTypo(name, defined);
      let advice = '';
      if (isDefinedLater) advice = `; ${name} must be defined before it is used`;
      else if (intended !== undefined) advice = `; did you mean $(${intended})?`;
      const isMistake = isDefinedLater || intended !== undefined;
      yield {
        rule: 'variable-not-expanded',
        message: `$(${name}) stays as typed in ${place} of container ${container.name}`,
        advice,
        cause: { type: 'unset-variable', isMistake, hasUnknownSource },
      };
    }
  }
}
