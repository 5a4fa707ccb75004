// An object names a port that a Service, the selected Pods or its own container lacks.
import { getString } from '../../../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import type { Pod } from '../../../../apiserver/kinds/objects.ts';
import { allContainersOf, declaredPortsOf, handlersOf } from '../../snapshot/pods.ts';
import type { Subject } from '../../snapshot/subject.ts';
import type { Problem, Rule } from '../rule.ts';
import { selectPods } from '../shared/pod-selectors.ts';
import { checkServicePort, resolveReferences } from '../shared/references.ts';
import { suggest } from '../../../suggest-name.ts';

export const missingPortRule: Rule = {
  name: 'missing-port',
  severity: 'warning',
  summary: 'A port that an object names does not exist.',
  example: 'A probe has `port: htpp`, or an Ingress names a port that its Service lacks.',
  fix: 'Correct the port.',
  checks: {
    *object(subject) {
      for (const reference of resolveReferences(subject)) yield* checkServicePort(reference);
      for (const { ports = [], selected } of selectPods(subject))
        if (selected.length > 0) yield* checkNamedPorts(ports, selected);
      yield* checkHandlerPorts(subject);
    },
  },
};

function* checkNamedPorts(ports: readonly JsonObject[], pods: readonly Pod[]): Iterable<Problem> {
  const declared = pods.flatMap(declaredPortsOf);
  const declaredNames = declared.flatMap(({ name }) => name ?? []);
  for (const port of ports) {
    // A Service names the Pod's port in `targetPort`, and a NetworkPolicy in `port`.
    const field = 'targetPort' in port ? 'targetPort' : 'port';
    const name = port[field];
    if (typeof name !== 'string') continue;
    const protocol = getString(port, 'protocol');
    const protocols = declared.filter((it) => it.name === name).map((it) => it.protocol ?? 'TCP');
    if (protocols.some((it) => it === protocol)) continue;
    const [otherProtocol] = protocols;
    const advice =
      otherProtocol === undefined
        ? suggest(name, declaredNames, 'they have')
        : `; that port is ${otherProtocol}`;
    const message = `the selected Pods have no ${protocol} port named "${name}" (${field})${advice}`;
    yield { message };
  }
}

function* checkHandlerPorts({ pod }: Subject): Iterable<Problem> {
  for (const container of allContainersOf(pod)) {
    const portNames = (container.ports ?? []).flatMap(({ name }) => name ?? []);
    for (const [field, handler] of handlersOf(container)) {
      const port = (handler?.httpGet ?? handler?.tcpSocket)?.port;
      // A container may listen on a number that it does not declare, but a name must be declared.
      if (typeof port !== 'string' || portNames.includes(port)) continue;
      const advice = suggest(port, portNames, 'it has');
      yield {
        message: `container ${container.name} has no port named "${port}" (${field})${advice}`,
      };
    }
  }
}
