// The checks of the `baseline` level, which prevent known privilege escalations. They are listed in
// reporting order, and the messages match upstream's PodSecurity plugin.
// See https://kubernetes.io/docs/concepts/security/pod-security-standards/.
import {
  child,
  children,
  flag,
  integer,
  isSet,
  text,
  texts,
} from '../../../kinds/validation/field-accessors.js';
import { ownValue } from '../../../apimachinery/json/json.js';
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import {
  contextOf,
  counted,
  distinct,
  isAnybody,
  quoted,
  settersOf,
  settersText,
  type Control,
  type PodView,
  type Violation,
} from './pod-view.js';

const words = (list: string): ReadonlySet<string> => new Set(list.split(' '));

/** Maps a minor version to the space-separated values that became allowed in it. */
type Growing = Readonly<Record<number, string>>;
const known = (growing: Growing, version: number): ReadonlySet<string> =>
  new Set(
    Object.entries(growing)
      .filter(([since]) => Number(since) <= version)
      .flatMap(([, list]) => list.split(' ')),
  );

const sysctls: Growing = {
  0: 'kernel.shm_rmid_forced net.ipv4.ip_local_port_range net.ipv4.tcp_syncookies net.ipv4.ping_group_range net.ipv4.ip_unprivileged_port_start',
  27: 'net.ipv4.ip_local_reserved_ports',
  29: 'net.ipv4.tcp_keepalive_time net.ipv4.tcp_fin_timeout net.ipv4.tcp_keepalive_intvl net.ipv4.tcp_keepalive_probes',
  32: 'net.ipv4.tcp_rmem net.ipv4.tcp_wmem',
};
const selinuxTypes: Growing = {
  0: 'container_t container_init_t container_kvm_t',
  31: 'container_engine_t',
};
const capabilities = words(
  'AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE SETFCAP SETGID SETPCAP SETUID SYS_CHROOT',
);

const appArmorAnnotation = 'container.apparmor.security.beta.kubernetes.io/';

function appArmor(pod: PodView): Violation | undefined {
  const setters = settersOf(
    pod,
    (context) => text(context, 'appArmorProfile', 'type') === 'Unconfined',
  );
  const annotations = Object.entries(pod.annotations).filter(
    ([name, value]) =>
      name.startsWith(appArmorAnnotation) &&
      value !== '' &&
      value !== 'runtime/default' &&
      !value.startsWith('localhost/'),
  );
  if (!isAnybody(setters) && annotations.length === 0) return undefined;
  const who = [
    ...(isAnybody(setters) ? [settersText(setters)] : []),
    ...(annotations.length > 0 ? [`annotation${annotations.length === 1 ? '' : 's'}`] : []),
  ];
  const values = [
    ...(isAnybody(setters) ? ['"Unconfined"'] : []),
    ...annotations.map(([name, value]) => `"${name}=${JSON.stringify(value)}"`).sort(),
  ];
  return {
    title: `forbidden AppArmor profile${values.length === 1 ? '' : 's'}`,
    detail: `${who.join(' and ')} must not set AppArmor profile type to ${values.join(', ')}`,
  };
}

function addedCapabilities({ containers }: PodView): Violation | undefined {
  const forbidden = (container: JsonObject): readonly string[] =>
    texts(contextOf(container), 'capabilities', 'add').filter((name) => !capabilities.has(name));
  const bad = containers.filter((container) => forbidden(container).length > 0);
  return bad.length === 0
    ? undefined
    : {
        title: 'non-default capabilities',
        detail: `${counted('container', bad)} must not include ${quoted(distinct(bad.flatMap(forbidden)))} in securityContext.capabilities.add`,
      };
}

function hostNamespaces({ spec }: PodView): Violation | undefined {
  const shared = ['hostNetwork', 'hostPID', 'hostIPC'].filter((field) => flag(spec, field));
  return shared.length === 0
    ? undefined
    : { title: 'host namespaces', detail: shared.map((field) => `${field}=true`).join(', ') };
}

function hostPaths({ spec }: PodView): Violation | undefined {
  const bad = children(spec, 'volumes').filter((volume) => isSet(volume, 'hostPath'));
  return bad.length === 0
    ? undefined
    : { title: 'hostPath volumes', detail: counted('volume', bad) };
}

function hostPorts({ containers }: PodView): Violation | undefined {
  const portsOf = (container: JsonObject): readonly string[] =>
    children(container, 'ports')
      .map((port) => integer(port, 'hostPort'))
      .filter((port) => port !== 0)
      .map(String);
  const bad = containers.filter((container) => portsOf(container).length > 0);
  const ports = distinct(bad.flatMap(portsOf));
  const verb = bad.length === 1 ? 'uses' : 'use';
  return bad.length === 0
    ? undefined
    : {
        title: 'hostPort',
        detail: `${counted('container', bad)} ${verb} hostPort${ports.length === 1 ? '' : 's'} ${ports.join(', ')}`,
      };
}

/**
 * The kubelet would connect to any host that a probe or lifecycle handler names, from the node's
 * network.
 */
function hostsOfHandlers({ containers }: PodView): Violation | undefined {
  const hostsOf = (container: JsonObject): readonly string[] =>
    [
      ...['livenessProbe', 'readinessProbe', 'startupProbe'].map((probe) =>
        child(container, probe),
      ),
      ...['postStart', 'preStop'].map((moment) => child(container, 'lifecycle', moment)),
    ]
      .flatMap((handler) => [text(handler, 'httpGet', 'host'), text(handler, 'tcpSocket', 'host')])
      .filter((host) => host !== '');
  const bad = containers.filter((container) => hostsOf(container).length > 0);
  const hosts = distinct(bad.flatMap(hostsOf));
  const verb = bad.length === 1 ? 'uses' : 'use';
  return bad.length === 0
    ? undefined
    : {
        title: 'probe or lifecycle host',
        detail: `${counted('container', bad)} ${verb} probe or lifecycle host${hosts.length === 1 ? '' : 's'} ${quoted(hosts)}`,
      };
}

/** Builds a check that forbids a value in the securityContext of the Pod or any container. */
const context =
  (title: string, isForbidden: (context: JsonObject) => boolean, what: string) =>
  (pod: PodView): Violation | undefined => {
    const setters = settersOf(pod, isForbidden);
    return isAnybody(setters)
      ? { title, detail: `${settersText(setters)} must not set ${what}` }
      : undefined;
  };

function selinux(pod: PodView, version: number): Violation | undefined {
  const types = known(selinuxTypes, version);
  const optionsOf = (context: JsonObject): JsonObject => child(context, 'seLinuxOptions') ?? {};
  const typeOf = (context: JsonObject): readonly string[] =>
    [text(optionsOf(context), 'type')].filter((type) => type !== '' && !types.has(type));
  const named = (context: JsonObject, field: string): boolean =>
    text(optionsOf(context), field) !== '';
  const setters = settersOf(
    pod,
    (context) => typeOf(context).length > 0 || named(context, 'user') || named(context, 'role'),
  );
  if (!isAnybody(setters)) return undefined;
  const contexts = [pod.securityContext, ...setters.containers.map(contextOf)];
  const forbidden = distinct(contexts.flatMap(typeOf));
  const faults = [
    ...(forbidden.length > 0
      ? [`type${forbidden.length === 1 ? '' : 's'} ${quoted(forbidden)}`]
      : []),
    ...['user', 'role']
      .filter((field) => contexts.some((each) => named(each, field)))
      .map((field) => `${field} may not be set`),
  ];
  return {
    title: 'seLinuxOptions',
    detail: `${settersText(setters)} set forbidden securityContext.seLinuxOptions: ${faults.join('; ')}`,
  };
}

function forbiddenSysctls({ securityContext }: PodView, version: number): Violation | undefined {
  const safe = known(sysctls, version);
  const bad = children(securityContext, 'sysctls')
    .map((sysctl) => text(sysctl, 'name'))
    .filter((name) => !safe.has(name));
  return bad.length === 0 ? undefined : { title: 'forbidden sysctls', detail: bad.join(', ') };
}

const seccompFields = context(
  'seccompProfile',
  (each) => text(each, 'seccompProfile', 'type') === 'Unconfined',
  'securityContext.seccompProfile.type to "Unconfined"',
);

/** Checks the seccomp annotations that predate the seccompProfile field. */
function seccompAnnotations({ annotations, containers }: PodView): Violation | undefined {
  const prefix = 'container.seccomp.security.alpha.kubernetes.io/';
  const names = containers.map((container) => prefix + text(container, 'name'));
  const bad = ['seccomp.security.alpha.kubernetes.io/pod', ...names].flatMap((name) => {
    const value = ownValue(annotations, name) ?? 'runtime/default';
    const isFine = ['runtime/default', 'docker/default'].includes(value);
    return isFine || value.startsWith('localhost/') ? [] : [`${name}=${JSON.stringify(value)}`];
  });
  const all = distinct(bad);
  return all.length === 0
    ? undefined
    : {
        title: 'seccompProfile',
        detail: `forbidden annotation${all.length === 1 ? '' : 's'} ${all.join(', ')}`,
      };
}

export const unmasked = context(
  'procMount',
  (each) => !['', 'Default'].includes(text(each, 'procMount')),
  'securityContext.procMount to "Unmasked"',
);

export const baseline: readonly Control[] = [
  { name: 'appArmor', find: appArmor },
  { name: 'capabilities', find: addedCapabilities },
  { name: 'hostNamespaces', find: hostNamespaces },
  { name: 'volumes', find: hostPaths },
  { name: 'hostPorts', find: hostPorts },
  { name: 'hosts', since: 34, find: hostsOfHandlers },
  {
    name: 'privileged',
    find: context(
      'privileged',
      (each) => flag(each, 'privileged'),
      'securityContext.privileged=true',
    ),
  },
  {
    name: 'procMount',
    sparesOwnUsersAt: 'baseline',
    find: unmasked,
  },
  { name: 'selinux', find: selinux },
  {
    name: 'seccomp',
    find: (pod, version) => (version < 19 ? seccompAnnotations(pod) : seccompFields(pod)),
  },
  { name: 'sysctls', find: forbiddenSysctls },
  {
    name: 'hostProcess',
    find: context(
      'hostProcess',
      (each) => flag(each, 'windowsOptions', 'hostProcess'),
      'securityContext.windowsOptions.hostProcess=true',
    ),
  },
];
