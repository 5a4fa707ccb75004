// Looks in a project's objects for signs that something depends on a Service, such as an Ingress
// that names it or a variable `DB_HOST=db:5432`. No container runs in `frontdesk try`, so these
// signs are all that tells a broken Service from one that is not needed.
import {
  getObject,
  getString,
  getStringMap,
} from '../../../../apiserver/apimachinery/field-accessors.ts';
import { labelSelectorFrom } from '../../../../apiserver/apimachinery/selectors/label-selector.ts';
import { selectorOf } from '../../../../controllers/framework/reconcile/object-cache.ts';
import type { CoreV1 } from '../../../../schemas/built-in-types.js';
import { objectsInSpec } from '../../../live/known-projects.ts';
import { allContainersOf, podOf, textsOf } from '../../snapshot/pods.ts';
import type { AnyObject } from '../../snapshot/snapshot.ts';
import type { Subject } from '../../snapshot/subject.ts';
import { customReferencesOf, listReferences } from './list-references.ts';
import { isInScope } from './monitors.ts';
import { targetOf } from './ports.ts';
import { findSimilarName } from '../../../suggest-name.ts';
import { escapeRegExp } from '../../../../runtime/text/escape-regexp.ts';

/** A "setting" is a text that may hold an address: an argument, a variable, or a config value. */
function settingsOf({ snapshot }: Subject): string[] {
  return snapshot.installed.flatMap((entry) => {
    const values = Object.values(getStringMap(entry.object, 'data'));
    if (entry.type === 'ConfigMap') return values;
    if (entry.type === 'Secret') return values.map(atob);
    return allContainersOf(podOf(entry)).flatMap(textsOf);
  });
}

const hasSetting = (subject: Subject, pattern: RegExp): boolean =>
  settingsOf(subject).some((text) => pattern.test(text));

/** Whether an Ingress, a route, a webhook or an APIService sends requests to the Service's port. */
function isReferenced({ snapshot, object }: Subject, { name, port }: CoreV1.ServicePort): boolean {
  const service = object.metadata;
  return snapshot.installed.some((entry) =>
    [...listReferences(entry)].some(
      (reference) =>
        reference.kind === 'Service' &&
        reference.name === service.name &&
        (reference.namespace ?? entry.object.metadata.namespace) === service.namespace &&
        reference.port !== undefined &&
        [name, port].includes(reference.port),
    ),
  );
}

/** Whether a ServiceMonitor, or the conventional annotation, has Prometheus scrape the port. */
function isScraped({ snapshot, object }: Subject, servicePort: CoreV1.ServicePort): boolean {
  const { labels, annotations } = object.metadata;
  const portAndTargetPort = [servicePort.port, targetOf(servicePort).port].map(String);
  if (portAndTargetPort.includes(annotations?.['prometheus.io/port'] ?? '')) return true;
  return snapshot.customResources.some(({ type, object: monitor, isGone }) => {
    // A monitor is a well-known kind with a field that names ports of the Services that it selects.
    const endpointsField = customReferencesOf(type).find(
      (it) => it.usesSelector && it.kind === 'Service',
    );
    if (endpointsField === undefined || isGone || !isInScope(monitor, object)) return false;
    const portNames = objectsInSpec(monitor, endpointsField.path).flatMap(({ port }) => port ?? []);
    const selector = labelSelectorFrom(getObject(monitor, 'spec', 'selector'));
    return selector.matches(labels) && portNames.some((name) => name === servicePort.name);
  });
}

const schemeByDefaultPort: Readonly<Record<number, string>> = { 80: 'http', 443: 'https' };

/** Whether a setting has an address such as `web:8080`, `web.shop.svc:8080` or `http://web/`. */
function isInAddress(subject: Subject, { port }: CoreV1.ServicePort): boolean {
  const optionalDomain = String.raw`(\.[\w.-]+)?`;
  const host = escapeRegExp(subject.object.metadata.name) + optionalDomain;
  // For `web:80`, the lookarounds rule out `my-web:80` and `web:8080`.
  const hostAndPort = new RegExp(String.raw`(?<![\w-])${host}:${port}(?!\d)`);
  if (hasSetting(subject, hostAndPort)) return true;
  const scheme = schemeByDefaultPort[port];
  if (scheme === undefined) return false;
  const urlWithoutPort = new RegExp(String.raw`${scheme}://${host}(?![\w.:-])`);
  return hasSetting(subject, urlWithoutPort);
}

/** Whether the project shows that a port of the subject, which is a Service, gets traffic. */
export function isPortUsed(subject: Subject, port: CoreV1.ServicePort): boolean {
  const isExposed = ['LoadBalancer', 'NodePort'].includes(
    getString(subject.object, 'spec', 'type'),
  );
  return (
    isExposed ||
    isReferenced(subject, port) ||
    isScraped(subject, port) ||
    isInAddress(subject, port)
  );
}

/**
 * Whether the project shows that the subject, a StatefulSet, needs the missing Service that it names.
 * Without that Service its Pods start, but get no DNS records:
 * https://kubernetes.io/docs/concepts/workloads/controllers/statefulset/#stable-network-id
 */
export function isGoverningServiceUsed(subject: Subject, name: string): boolean {
  const { snapshot, namespace = '', pod } = subject;
  const existsInOtherNamespace = snapshot.named('Service', undefined, name).length > 0;
  // A name such as `db-headless` is chosen for a Service that is meant to exist.
  const isNamedForDns = /(^|-)(headless|hl|discovery|peers?)$/.test(name);
  if (existsInOtherNamespace || isNamedForDns || meansOtherService(subject, name)) return true;

  const ownSettings = allContainersOf(pod).flatMap(textsOf);
  const usesOwnFqdn = ownSettings.some((text) => /\bhostname (-f|--fqdn)\b/.test(text));
  return usesOwnFqdn || hasSetting(subject, dnsNamePattern(name, namespace));
}

/** Whether the StatefulSet's `serviceName` is probably a wrong name for a Service that exists. */
function meansOtherService(subject: Subject, name: string): boolean {
  const { namespace, pod } = subject;
  const isHeadless = (service: AnyObject): boolean =>
    getString(service, 'spec', 'clusterIP') === 'None';
  const selectsPods = (service: AnyObject): boolean =>
    labelSelectorFrom(selectorOf(service)).matches(pod?.metadata.labels);
  const hasSimilarName = ({ metadata }: AnyObject): boolean =>
    findSimilarName(name, [metadata.name]) !== undefined;
  // One trait alone also fits an unrelated Service, such as one for metrics.
  return subject.list('Service', namespace).some((service) => {
    const traits = [isHeadless, selectsPods, hasSimilarName].filter((test) => test(service));
    return traits.length >= 2;
  });
}

/** Matches a DNS name that needs the Service. The examples are for `db` in the namespace `shop`. */
function dnsNamePattern(name: string, namespace: string): RegExp {
  // The lookarounds rule out `db-metrics`, `my-db` and `library/db`.
  const service = String.raw`${escapeRegExp(name)}(?![\w-])`;
  const host = String.raw`(?<![\w/-])${service}`;
  const forms = [
    String.raw`-\d+\.${service}`, // db-0.db
    String.raw`[)}]\.${service}`, // $(POD).db or ${POD}.db
    String.raw`\$\w+\.${service}`, // $POD.db
    String.raw`%[ds]\.${service}`, // db-%d.db
    String.raw`${host}\.${namespace}\b`, // db.shop
    String.raw`${host}\.\$`, // db.$(NAMESPACE)
    String.raw`${host}:\d{2,5}\b(?!\.)`, // db:5432, but not the image db:16.2
    String.raw`://${service}`, // tcp://db
    String.raw`(service|host|domain)\w*(=|: *)${service}`, // DB_HOST=db or serviceName: db
  ];
  return new RegExp(forms.join('|'), 'i');
}
