// The checks of the `baseline` level, which prevent known privilege escalations. They are listed in
// reporting order, and the messages match upstream's PodSecurity plugin.
// See https://kubernetes.io/docs/concepts/security/pod-security-standards/.
import { inflect } from '../../../../runtime/text/pluralize.ts';
import {
  getObject,
  getObjects,
  getBool,
  getInt,
  isSet,
  getString,
  getStrings,
} from '../../../apimachinery/field-accessors.ts';
import { ownValue } from '../../../apimachinery/json/json.ts';
import type { JsonObject } from '../../../apimachinery/kube-object.ts';
import {
  securityContextOf,
  formatNames,
  sortedUnique,
  hasSetters,
  joinQuoted,
  findSetters,
  formatSetters,
  type Control,
  type PodView,
  type Violation,
  reportUses,
} from './pod-view.ts';

const toSet = (list: string): ReadonlySet<string> => new Set(list.split(' '));

/** Maps a minor version to the space-separated values that became allowed in it. */
type VersionedAllowlist = Readonly<Record<number, string>>;
const allowedAt = (allowlist: VersionedAllowlist, version: number): ReadonlySet<string> =>
  new Set(
    Object.entries(allowlist)
      .filter(([since]) => Number(since) <= version)
      .flatMap(([, list]) => list.split(' ')),
  );

const sysctls: VersionedAllowlist = {
  0: 'kernel.shm_rmid_forced net.ipv4.ip_local_port_range net.ipv4.tcp_syncookies net.ipv4.ping_group_range net.ipv4.ip_unprivileged_port_start',
  27: 'net.ipv4.ip_local_reserved_ports',
  29: 'net.ipv4.tcp_keepalive_time net.ipv4.tcp_fin_timeout net.ipv4.tcp_keepalive_intvl net.ipv4.tcp_keepalive_probes',
  32: 'net.ipv4.tcp_rmem net.ipv4.tcp_wmem',
  37: 'net.ipv4.tcp_slow_start_after_idle net.ipv4.tcp_notsent_lowat',
};
/** Returns the sysctls that a kubelet of this release allows without --allowed-unsafe-sysctls. */
export const safeSysctlsOf = (minor: number): ReadonlySet<string> => allowedAt(sysctls, minor);
const selinuxTypes: VersionedAllowlist = {
  0: 'container_t container_init_t container_kvm_t',
  31: 'container_engine_t',
};
const capabilities = toSet(
  'AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE SETFCAP SETGID SETPCAP SETUID SYS_CHROOT',
);

const appArmorAnnotation = 'container.apparmor.security.beta.kubernetes.io/';

function appArmor(pod: PodView): Violation | undefined {
  const setters = findSetters(
    pod,
    (context) => getString(context, 'appArmorProfile', 'type') === 'Unconfined',
  );
  const annotations = Object.entries(pod.annotations).filter(
    ([name, value]) =>
      name.startsWith(appArmorAnnotation) &&
      value !== '' &&
      value !== 'runtime/default' &&
      !value.startsWith('localhost/'),
  );
  if (!hasSetters(setters) && annotations.length === 0) return undefined;
  const subjects = [
    ...(hasSetters(setters) ? [formatSetters(setters)] : []),
    ...(annotations.length > 0 ? [inflect(annotations.length, 'annotation')] : []),
  ];
  const values = [
    ...(hasSetters(setters) ? ['"Unconfined"'] : []),
    ...annotations.map(([name, value]) => `"${name}=${JSON.stringify(value)}"`).sort(),
  ];
  return {
    title: inflect(values.length, 'forbidden AppArmor profile'),
    detail: `${subjects.join(' and ')} must not set AppArmor profile type to ${values.join(', ')}`,
  };
}

function addedCapabilities({ containers }: PodView): Violation | undefined {
  const forbidden = (container: JsonObject): readonly string[] =>
    getStrings(securityContextOf(container), 'capabilities', 'add').filter(
      (name) => !capabilities.has(name),
    );
  const offenders = containers.filter((container) => forbidden(container).length > 0);
  return offenders.length === 0
    ? undefined
    : {
        title: 'non-default capabilities',
        detail: `${formatNames('container', offenders)} must not include ${joinQuoted(sortedUnique(offenders.flatMap(forbidden)))} in securityContext.capabilities.add`,
      };
}

function hostNamespaces({ spec }: PodView): Violation | undefined {
  const shared = ['hostNetwork', 'hostPID', 'hostIPC'].filter((field) => getBool(spec, field));
  return shared.length === 0
    ? undefined
    : { title: 'host namespaces', detail: shared.map((field) => `${field}=true`).join(', ') };
}

function hostPaths({ spec }: PodView): Violation | undefined {
  const offenders = getObjects(spec, 'volumes').filter((volume) => isSet(volume, 'hostPath'));
  return offenders.length === 0
    ? undefined
    : { title: 'hostPath volumes', detail: formatNames('volume', offenders) };
}

function hostPorts({ containers }: PodView): Violation | undefined {
  const portsOf = (container: JsonObject): readonly string[] =>
    getObjects(container, 'ports')
      .map((port) => getInt(port, 'hostPort'))
      .filter((port) => port !== 0)
      .map(String);
  const wording = { title: 'hostPort', subject: 'container', noun: 'hostPort' };
  return reportUses(wording, containers, portsOf, (ports) => ports.join(', '));
}

/**
 * The kubelet would connect to any host that a probe or lifecycle handler names, from the node's
 * network.
 */
function probeAndLifecycleHosts({ containers }: PodView): Violation | undefined {
  const hostsOf = (container: JsonObject): readonly string[] =>
    [
      ...['livenessProbe', 'readinessProbe', 'startupProbe'].map((probe) =>
        getObject(container, probe),
      ),
      ...['postStart', 'preStop'].map((hook) => getObject(container, 'lifecycle', hook)),
    ]
      .flatMap((handler) => [
        getString(handler, 'httpGet', 'host'),
        getString(handler, 'tcpSocket', 'host'),
      ])
      .filter((host) => host !== '');
  const title = 'probe or lifecycle host';
  return reportUses({ title, subject: 'container', noun: title }, containers, hostsOf);
}

/** Builds a check that forbids a value in the securityContext of the Pod or any container. */
const forbidInSecurityContext =
  (title: string, isForbidden: (context: JsonObject) => boolean, description: string) =>
  (pod: PodView): Violation | undefined => {
    const setters = findSetters(pod, isForbidden);
    return hasSetters(setters)
      ? { title, detail: `${formatSetters(setters)} must not set ${description}` }
      : undefined;
  };

function selinux(pod: PodView, version: number): Violation | undefined {
  const types = allowedAt(selinuxTypes, version);
  const optionsOf = (context: JsonObject): JsonObject => getObject(context, 'seLinuxOptions') ?? {};
  const typeOf = (context: JsonObject): readonly string[] =>
    [getString(optionsOf(context), 'type')].filter((type) => type !== '' && !types.has(type));
  const hasOption = (context: JsonObject, field: string): boolean =>
    getString(optionsOf(context), field) !== '';
  const setters = findSetters(
    pod,
    (context) =>
      typeOf(context).length > 0 || hasOption(context, 'user') || hasOption(context, 'role'),
  );
  if (!hasSetters(setters)) return undefined;
  const contexts = [pod.securityContext, ...setters.containers.map(securityContextOf)];
  const forbidden = sortedUnique(contexts.flatMap(typeOf));
  const problems = [
    ...(forbidden.length > 0
      ? [`${inflect(forbidden.length, 'type')} ${joinQuoted(forbidden)}`]
      : []),
    ...['user', 'role']
      .filter((field) => contexts.some((context) => hasOption(context, field)))
      .map((field) => `${field} may not be set`),
  ];
  return {
    title: 'seLinuxOptions',
    detail: `${formatSetters(setters)} set forbidden securityContext.seLinuxOptions: ${problems.join('; ')}`,
  };
}

function forbiddenSysctls({ securityContext }: PodView, version: number): Violation | undefined {
  const safe = allowedAt(sysctls, version);
  const offenders = getObjects(securityContext, 'sysctls')
    .map((sysctl) => getString(sysctl, 'name'))
    .filter((name) => !safe.has(name));
  return offenders.length === 0
    ? undefined
    : { title: 'forbidden sysctls', detail: offenders.join(', ') };
}

const seccompFields = forbidInSecurityContext(
  'seccompProfile',
  (context) => getString(context, 'seccompProfile', 'type') === 'Unconfined',
  'securityContext.seccompProfile.type to "Unconfined"',
);

/** Checks the seccomp annotations that predate the seccompProfile field. */
function seccompAnnotations({ annotations, containers }: PodView): Violation | undefined {
  const prefix = 'container.seccomp.security.alpha.kubernetes.io/';
  const names = containers.map((container) => prefix + getString(container, 'name'));
  const offenders = ['seccomp.security.alpha.kubernetes.io/pod', ...names].flatMap((name) => {
    const value = ownValue(annotations, name) ?? 'runtime/default';
    const isAllowed = ['runtime/default', 'docker/default'].includes(value);
    return isAllowed || value.startsWith('localhost/') ? [] : [`${name}=${JSON.stringify(value)}`];
  });
  const all = sortedUnique(offenders);
  const detail = `forbidden ${inflect(all.length, 'annotation')} ${all.join(', ')}`;
  return all.length === 0 ? undefined : { title: 'seccompProfile', detail };
}

export const checkProcMount = forbidInSecurityContext(
  'procMount',
  (context) => !['', 'Default'].includes(getString(context, 'procMount')),
  'securityContext.procMount to "Unmasked"',
);

export const baseline: readonly Control[] = [
  { name: 'appArmor', find: appArmor },
  { name: 'capabilities', find: addedCapabilities },
  { name: 'hostNamespaces', find: hostNamespaces },
  { name: 'volumes', find: hostPaths },
  { name: 'hostPorts', find: hostPorts },
  { name: 'hosts', since: 34, find: probeAndLifecycleHosts },
  {
    name: 'privileged',
    find: forbidInSecurityContext(
      'privileged',
      (context) => getBool(context, 'privileged'),
      'securityContext.privileged=true',
    ),
  },
  { name: 'procMount', relaxedForUserNamespaceAt: 'baseline', find: checkProcMount },
  { name: 'selinux', find: selinux },
  {
    name: 'seccomp',
    find: (pod, version) => (version < 19 ? seccompAnnotations(pod) : seccompFields(pod)),
  },
  { name: 'sysctls', find: forbiddenSysctls },
  {
    name: 'hostProcess',
    find: forbidInSecurityContext(
      'hostProcess',
      (context) => getBool(context, 'windowsOptions', 'hostProcess'),
      'securityContext.windowsOptions.hostProcess=true',
    ),
  },
];
