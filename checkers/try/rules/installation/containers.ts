// Finds mistakes in a Pod spec that the API server accepts, and that fail only on the Node, such as
// `memory: 512m` or `command: ["sh -c ls"]`. Each check gets the object under test as a `Subject`,
// whose `pod` is the Pod itself or its template, so a workload without Pods is checked too. The
// imported `check*` functions are the simulated kubelet's, and return an error or undefined.
import { safeSysctlsOf } from '../../../../apiserver/admission/plugins/pod-security/baseline.js';
import type { Pod } from '../../../../apiserver/kinds/objects.js';
import type { Container } from '../../../../simulation/behaviors/container-plan.js';
import { environmentOf } from '../../../../simulation/behaviors/environment.js';
import {
  checkCommand,
  checkConfig,
  checkImage,
  checkSandbox,
  checkStart,
} from '../../../../simulation/behaviors/spec-rules.js';
import { allContainersOf } from '../../snapshot/pods.js';
import type { Subject } from '../../snapshot/subject.js';
import type { RuleProblem } from '../rule.js';
import { suggest } from '../shared/suggest.js';

/** The rule `container-cannot-start`. It asks the simulated kubelet, and rewords its errors. */
export function* checkContainers({ pod }: Subject): Iterable<RuleProblem> {
  if (pod === undefined) return;
  const rule = 'container-cannot-start';
  const sandboxError = checkSandbox(pod)?.message;
  if (sandboxError !== undefined) yield { rule, message: sandboxError };
  for (const container of allContainersOf(pod)) {
    const errors = [
      explainImage(container),
      explainConfig(pod, container),
      explainMemoryLimit(container),
      explainWorkingDir(container),
      explainCommand(container.command),
    ];
    for (const error of errors)
      if (error !== undefined) yield { rule, message: `container ${container.name}: ${error}` };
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

/** Checks the commands and the named ports of probes and lifecycle hooks. */
export function* checkHandlers({ pod }: Subject): Iterable<RuleProblem> {
  for (const container of allContainersOf(pod)) {
    const { name, ports = [], startupProbe, livenessProbe, readinessProbe, lifecycle } = container;
    const portNames = ports.flatMap((port) => port.name ?? []);
    const { postStart, preStop } = lifecycle ?? {};
    const handlers = { startupProbe, livenessProbe, readinessProbe, postStart, preStop };
    for (const [field, handler] of Object.entries(handlers)) {
      const error = explainCommand(handler?.exec?.command);
      if (error !== undefined)
        yield { rule: 'invalid-command', message: `${field} of container ${name}: ${error}` };
      const port = (handler?.httpGet ?? handler?.tcpSocket)?.port;
      // A container may listen on a number that it does not declare, but a name must be declared.
      if (typeof port !== 'string' || portNames.includes(port)) continue;
      const advice = suggest(port, portNames, 'it has');
      const message = `container ${name} has no port named "${port}" (${field})${advice}`;
      yield { rule: 'missing-port', message };
    }
  }
}

/** See https://kubernetes.io/docs/tasks/administer-cluster/sysctl-cluster/#safe-and-unsafe-sysctls. */
export function* checkSysctls({ pod }: Subject, kubernetesMinor: number): Iterable<RuleProblem> {
  for (const { name } of pod?.spec.securityContext?.sysctls ?? []) {
    // A name may be written with slashes, as in `net/ipv4/tcp_syncookies`.
    if (safeSysctlsOf(kubernetesMinor).has(name.replaceAll('/', '.'))) continue;
    const message = `a kubelet rejects the Pod with SysctlForbidden unless --allowed-unsafe-sysctls includes ${name}`;
    yield { rule: 'unsafe-sysctl', message };
  }
}
