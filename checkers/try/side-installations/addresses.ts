// Finds hard-coded addresses of Services. A chart is installed twice, under different release names
// and namespaces, and an address such as `db.default.svc` is reported if it resolves only in the
// first installation. One installation is not enough, because an address that does not resolve may
// belong to something outside the project.
// https://kubernetes.io/docs/concepts/services-networking/dns-pod-service/
import {
  getObjects,
  getString,
  getStringMap,
} from '../../../apiserver/apimachinery/field-accessors.ts';
import { isJsonObject, type Json } from '../../../apiserver/apimachinery/kube-object.ts';
import { missingServiceRule } from '../rules/installation/missing-objects.ts';
import { problemOf, type RuleProblem } from '../rules/rule.ts';
import {
  isReleaseRecord,
  nameOf,
  type AnyObject,
  type Entry,
  type Snapshot,
} from '../snapshot/snapshot.ts';
import type { Renaming } from '../rules/shared/renaming.ts';

/**
 * Returns each string in a value as `path=string`. For example, `{ db: { host: 'a' } }` gives
 * `.db.host=a`, and the value of `{ env: [{ name: 'HOST', value: 'a' }] }` gives `.env.HOST=a`.
 */
export function listSettings(value: Json | undefined, path = ''): string[] {
  if (typeof value === 'string') return [`${path}=${value}`];
  if (Array.isArray(value)) return value.flatMap((item) => listSettings(item, path));
  if (!isJsonObject(value)) return [];
  const { name } = value;
  return Object.entries(value).flatMap(([key, inner]) => {
    const segment = key === 'value' && typeof name === 'string' ? name : key;
    return listSettings(inner, `${path}.${segment}`);
  });
}

const dnsLabel = '([a-z\\d-]{1,63})';
/**
 * Captures the 5432 of a `:5432` that follows, without consuming it. The empty alternative after
 * `|` matches if there is no port.
 */
const optionalPort = '(?=:(\\d{2,5})|)';
/** Matches `db` and `db.shop`, unless the name goes on, as in `db.example.com`. */
const host = `${dnsLabel}(?:\\.${dnsLabel})?(?![\\w.-])${optionalPort}`;
/** Excludes what comes before an `@`: in `postgres://shop:1234@db`, `shop` is a user. */
const notUser = '(?![^\\s/]{0,200}@)';

/** Each pattern captures the name of a Service, and its namespace and port if the address has them. */
const addressPatterns = [
  // Matches `db.shop.svc` and `db.shop.svc.cluster.local`.
  `(?<![\\w-])${dnsLabel}\\.${dnsLabel}\\.svc\\b[\\w.-]*${optionalPort}`,
  // Matches `postgres://user@db.shop`.
  `://(?:[^\\s/@]{0,200}@)?${host}${notUser}`,
  // Matches `db:5432`.
  `(?<![\\w./-])${host}:\\d{2,5}(?![\\w.])${notUser}`,
  // Matches `DB_HOST=db` and `address: db`.
  `(?:[Hh]ost|HOST|[Aa]ddr|ADDR)(?:ess|ESS|[sS])?"?\\s?[=:] ?["']?${host}`,
].map((source) => new RegExp(source, 'g'));

interface Host {
  readonly name: string;
  readonly namespace: string | undefined;
  readonly port: string | undefined;
}

export const findHosts = (text: string): Host[] =>
  addressPatterns
    .flatMap((pattern) => [...text.matchAll(pattern)])
    .map(([, name = '', namespace, port]) => ({ name, namespace, port }));

/** The host of an Ingress is a name outside the cluster, and a CRD is large and has only examples. */
const typesWithoutAddresses = ['Ingress', 'CustomResourceDefinition'];

/** An image such as `postgres:16` would look like a host with a port. */
const imageSetting = /^[^=]*\.image=/;

function textsOf({ type, object }: Entry): string[] {
  if (typesWithoutAddresses.includes(type) || isReleaseRecord(object)) return [];
  const data = Object.entries(getStringMap(object, 'data'));
  return [
    ...data.map(([key, value]) => `${key}=${type === 'Secret' ? atob(value) : value}`),
    ...listSettings(object['spec']).filter((setting) => !imageSetting.test(setting)),
  ];
}

/** The name and namespace of a Service, as found in a text of the object `entry`. */
interface Address {
  readonly entry: Entry;
  readonly name: string;
  readonly namespace: string;
  readonly resolves: boolean;
  /** Whether the name resolves, but to a Service that lacks the address's port. */
  readonly hasWrongPort: boolean;
  /**
   * Identifies the object and the address across both installations: `renaming.normalize` removes
   * the differences that come from their release names and namespaces.
   */
  readonly key: string;
}

/** A headless or ExternalName Service is only a DNS name, so it need not declare a port. */
function lacksPort(service: AnyObject, port: string | undefined): boolean {
  const isOnlyDns =
    getString(service, 'spec', 'clusterIP') === 'None' ||
    getString(service, 'spec', 'type') === 'ExternalName';
  if (port === undefined || isOnlyDns) return false;
  return !getObjects(service, 'spec', 'ports').some((it) => it['port'] === Number(port));
}

function resolveHost(found: Host, entry: Entry, snapshot: Snapshot, renaming: Renaming): Address {
  const { metadata } = entry.object;
  const { name, port } = found;
  // A bare name such as `db` is looked up in the namespace of the object that has it.
  const namespace = found.namespace ?? metadata.namespace ?? '';
  const services = snapshot.named('Service', namespace || undefined, name);
  const resolves = services.length > 0;
  const hasWrongPort = resolves && services.every(({ object }) => lacksPort(object, port));
  const keyParts = [entry.type, metadata.name, name, namespace];
  const key = keyParts.map((part) => renaming.normalize(part)).join();
  return { entry, name, namespace, resolves, hasWrongPort, key };
}

function listAddresses(snapshot: Snapshot, renaming: Renaming): Address[] {
  return snapshot.entries
    .filter(({ isUserCreated }) => isUserCreated)
    .flatMap((entry) => {
      const hosts = textsOf(entry).flatMap(findHosts);
      return hosts.map((found) => resolveHost(found, entry, snapshot, renaming));
    });
}

export function checkAddresses(
  first: Snapshot,
  second: Snapshot,
  renaming: Renaming,
): RuleProblem[] {
  // An address with the wrong port resolves only by chance, so it is left out. For example, an
  // exporter scrapes `nginx:8080`, which is outside the chart. If its release is called `nginx`, its
  // own Service has that name too, but the port 9113.
  const inFirst = listAddresses(first, renaming).filter(({ hasWrongPort }) => !hasWrongPort);
  const resolvedKeys = new Set(inFirst.filter((it) => it.resolves).map(({ key }) => key));
  const unresolvedKeys = new Set(inFirst.filter((it) => !it.resolves).map(({ key }) => key));
  // Addresses can share a key, as `shop-db` and `db` do in the release `shop`. If one of them fails
  // in the first installation, a failure in the second may be that same one, and proves nothing.
  const worksInFirst = (key: string): boolean => resolvedKeys.has(key) && !unresolvedKeys.has(key);
  return listAddresses(second, renaming)
    .filter(({ resolves, key }) => !resolves && worksInFirst(key))
    .map(({ entry, name, namespace }) =>
      problemOf(missingServiceRule, {
        object: nameOf(entry),
        target: { kind: 'Service', namespace, name },
        message: `it has the address of service "${name}", which is not in namespace ${namespace}`,
        advice: "; build the address from the Service's name and .Release.Namespace",
        group: `no address ${name}.${namespace}`,
      }),
    );
}
