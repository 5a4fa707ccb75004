// Mistakes in a Pod spec that the API server accepts, and that fail only on the Node, such as
// `memory: 512m` or `command: ["sh -c ls"]`. The imported `check*` functions are the simulated
// kubelet's, and return an error or undefined.
import { safeSysctlsOf } from '../../../../apiserver/admission/plugins/pod-security/baseline.ts';
import type { Pod } from '../../../../apiserver/kinds/objects.ts';
import type { Container } from '../../../../simulation/behaviors/container-plan.ts';
import { environmentOf } from '../../../../simulation/behaviors/environment.ts';
import {
  checkCommand,
  checkConfig,
  checkImage,
  checkSandbox,
  checkStart,
} from '../../../../simulation/behaviors/spec-rules.ts';
import { allContainersOf, handlersOf } from '../../snapshot/pods.ts';
import type { Subject } from '../../snapshot/subject.ts';
import type { RunContext } from '../moments.ts';
import type { Problem, Rule } from '../rule.ts';

export const containerCannotStartRule: Rule = {
  name: 'container-cannot-start',
  severity: 'warning',
  summary: 'The kubelet cannot start a container.',
  example: 'The memory limit is `512m`, or the tag `45980468` is read as a number.',
  fix: 'Write `512Mi`, or quote the tag.',
  checks: { object: checkContainers },
};

export const invalidCommandRule: Rule = {
  name: 'invalid-command',
  severity: 'warning',
  summary: 'The command of a probe or a lifecycle hook is not a program.',
  example: 'A probe has `command: ["cat /tmp/ok"]`.',
  fix: 'Make each word an item.',
  checks: { object: checkHandlerCommands },
};

export const unsafeSysctlRule: Rule = {
  name: 'unsafe-sysctl',
  severity: 'warning',
  summary: 'A Pod sets a sysctl that kubelets forbid by default. It is always a note.',
  example: 'A Pod sets `net.core.somaxconn`.',
  fix: 'Allow it on the kubelets, or remove it.',
  checks: { object: checkSysctls },
  assumptions: [
    {
      name: 'kubelets-allow-sysctl',
      summary: 'Your kubelets have the sysctl in `--allowed-unsafe-sysctls`.',
      explain: () => 'your kubelets allow it',
    },
  ],
};

/** Asks the simulated kubelet, and rewords its errors. */
function* checkContainers({ pod }: Subject): Iterable<Problem> {
  if (pod === undefined) return;

  const sandboxError = checkSandbox(pod)?.message;
  if (sandboxError !== undefined) yield { message: sandboxError, evidence: sandboxError };
  for (const container of allContainersOf(pod)) {
    const errors = [
      explainImage(container),
      explainConfig(pod, container),
      explainMemoryLimit(container),
      explainWorkingDir(container),
      explainCommand(container.command),
    ];
    for (const error of errors)
      if (error !== undefined) yield { message: `container ${container.name}: ${error}` };
  }
}

function explainImage(container: Container): string | undefined {
  if (checkImage(container) === undefined) return undefined;
  const { image = '' } = container;
  // Helm prints a large unquoted number in scientific notation, such as 4.5980468e+07.
  const hasNumericTag = /:\d\.\d+e\+\d+$/.test(image);
  const hint = hasNumericTag ? '; quote the tag, which was read as a number' : '';
  return `"${image}" is not a valid image reference${hint}`;
}

function explainConfig(pod: Pod, container: Container): string | undefined {
  const { runAsNonRoot, runAsUser } = { ...pod.spec.securityContext, ...container.securityContext };
  // `checkConfig` finds this too, but its message names one Pod, and `pod` may be only a template.
  if (runAsNonRoot === true && runAsUser === 0) return 'runAsUser is 0, but runAsNonRoot is true';
  return checkConfig(pod, container, environmentOf(pod, container));
}

function explainMemoryLimit({ name, resources }: Container): string | undefined {
  // `checkStart` covers both the memory limit and `workingDir`, so it gets only the one in
  // question.
  if (checkStart({ name, resources }) === undefined) return undefined;
  const memory = resources?.limits?.['memory'] ?? '';
  // `512` means bytes, and `512m` means thousandths of a byte.
  const hint = /^\d+m?$/.test(memory) ? `; did you mean ${parseInt(memory)}Mi?` : '';
  return `the memory limit ${memory} is too small to start a process${hint}`;
}

function explainWorkingDir({ name, workingDir }: Container): string | undefined {
  if (checkStart({ name, workingDir }) === undefined) return undefined;
  return `workingDir "${workingDir ?? ''}" is not an absolute path`;
}

/** No shell splits a command, so its first item must be the program alone. */
function explainCommand(command: readonly string[] = []): string | undefined {
  if (checkCommand(command) === undefined) return undefined;
  return `${JSON.stringify(command[0])} is not a program; make each argument an item of the list`;
}

function* checkHandlerCommands({ pod }: Subject): Iterable<Problem> {
  for (const container of allContainersOf(pod))
    for (const [field, handler] of handlersOf(container)) {
      const error = explainCommand(handler?.exec?.command);
      if (error !== undefined)
        yield { message: `${field} of container ${container.name}: ${error}` };
    }
}

/** See https://kubernetes.io/docs/tasks/administer-cluster/sysctl-cluster/#safe-and-unsafe-sysctls. */
function* checkSysctls({ pod }: Subject, { newestMinor }: RunContext): Iterable<Problem> {
  for (const { name } of pod?.spec.securityContext?.sysctls ?? []) {
    // A name may be written with slashes, as in `net/ipv4/tcp_syncookies`.
    if (safeSysctlsOf(newestMinor).has(name.replaceAll('/', '.'))) continue;
    const message = `a kubelet rejects the Pod with SysctlForbidden unless --allowed-unsafe-sysctls includes ${name}`;
    yield { message };
  }
}
