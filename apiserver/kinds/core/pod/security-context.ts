// Validates the security contexts of a Pod and its containers: user and group IDs, profiles,
// sysctls, and conflicting or OS-specific fields.
import { noneOf } from '../../validation/union-validators.js';
import {
  type Fact,
  facts,
  given,
  inTurn,
  list,
  optional,
  present,
  required,
  type Rule,
  unique,
} from '../../validation/validators.js';
import {
  asText,
  flag,
  isSet,
  optionalFlag,
  text,
  texts,
} from '../../validation/field-accessors.js';
import {
  between,
  bytesMax,
  forbidden,
  oneOf,
  textThat,
} from '../../validation/value-validators.js';
import { descendingPath } from './paths.js';
import { allContainers, type PodScope } from './validation-context.js';
import { windowsOptions } from './windows.js';

const id = between(0, 2 ** 31 - 1);

const seccompProfile = facts(
  { type: required('type is required when seccompProfile is set') },
  (profile, at) => {
    if (text(profile, 'type') === 'Localhost') localSeccomp(profile, at);
    else if (isSet(profile, 'localhostProfile'))
      at.invalid('localhostProfile', profile, 'can only be set when seccomp type is Localhost');
  },
);
const localSeccomp = facts({
  localhostProfile: present('must be set when seccomp type is Localhost', descendingPath),
});

const appArmorProfile = facts(
  { type: required('type is required when appArmorProfile is set') },
  (profile, at) => {
    const type = text(profile, 'type');
    const local = profile['localhostProfile'];
    if (type === 'Localhost') localAppArmor(profile, at);
    else if (type !== '' && isSet(profile, 'localhostProfile'))
      at.invalid('localhostProfile', local, 'can only be set when AppArmor type is Localhost');
  },
);
const noProfile = 'must be set when AppArmor type is Localhost';
const localAppArmor = facts({
  localhostProfile: [
    present(
      noProfile,
      inTurn(
        textThat((path) => path.trim() === path, 'must not be padded with whitespace'),
        required(noProfile),
      ),
    ),
    bytesMax(4095),
  ],
});

const profiles = { seccompProfile, windowsOptions, appArmorProfile };

const sysctlMax = 253;
const sysctlPattern = '^([a-z0-9]([-_a-z0-9]*[a-z0-9])?[\\./])*[a-z0-9]([-_a-z0-9]*[a-z0-9])?$';
const sysctlName = /^([a-z0-9]([-_a-z0-9]*[a-z0-9])?[./])*[a-z0-9]([-_a-z0-9]*[a-z0-9])?$/;

const sysctl = textThat(
  (name) => name.length <= sysctlMax && sysctlName.test(name),
  `must have at most ${sysctlMax} characters and match regex ${sysctlPattern}`,
);

/**
 * Sysctl prefixes that would affect the node if the Pod shares that host namespace. `net.ipv4.x`
 * and `net/ipv4/x` name the same sysctl.
 */
const hostSysctls = [
  ['hostNetwork', ['net.']],
  ['hostIPC', ['kernel.shm', 'kernel.msg', 'fs.mqueue.']],
] as const;

const notOfHost: Fact<PodScope> = (value, at) => {
  const name = asText(value).replaceAll('/', '.');
  for (const [field, prefixes] of hostSysctls) {
    const isHosts =
      prefixes.some((prefix) => name.startsWith(prefix)) ||
      (field === 'hostIPC' && name === 'kernel.sem');
    if (isHosts && flag(at.scope.spec, field))
      at.invalid('', value, `may not be specified when '${field}' is true`);
  }
};

const podContext = facts<PodScope>({
  fsGroup: id,
  runAsUser: id,
  runAsGroup: id,
  supplementalGroups: list(id),
  // kube-apiserver accepts `MountOption` only with the SELinuxMount feature gate.
  seLinuxChangePolicy: given(oneOf('Recursive')),
  sysctls: list({ name: [required(inTurn(sysctl, unique)), notOfHost] }),
  ...profiles,
});

const onlyHostUsers = 'when `hostUsers` is false';
/** Block devices are owned by host users, so they cannot be used in a user namespace. */
const withoutDevices = facts(
  allContainers(facts({ volumeDevices: optional(forbidden(onlyHostUsers)) })),
);

/** Maps each host namespace field to its spelling in kube-apiserver's errors. */
const hostNamespaces = { hostNetwork: 'hostNetwork', hostPID: 'HostPID', hostIPC: 'HostIPC' };

export const podSecurity = facts<PodScope>(
  (spec, at) => {
    if (flag(spec, 'shareProcessNamespace') && flag(spec, 'hostPID'))
      at.invalid(
        'securityContext.shareProcessNamespace',
        true,
        'ShareProcessNamespace and HostPID cannot both be enabled',
      );
    if (optionalFlag(spec, 'hostUsers') !== false) return;
    for (const [field, shown] of Object.entries(hostNamespaces))
      if (flag(spec, field)) at.forbidden(shown, onlyHostUsers);
  },
  (spec, at) => {
    if (optionalFlag(spec, 'hostUsers') === false) withoutDevices(spec, at);
  },
  { securityContext: podContext },
);

const checkEscalation: Rule = (context, at) => {
  if (optionalFlag(context, 'allowPrivilegeEscalation') !== false) return;
  const conflict = 'cannot set `allowPrivilegeEscalation` to false and';
  if (flag(context, 'privileged')) at.invalid('', context, `${conflict} \`privileged\` to true`);
  if (texts(context, 'capabilities', 'add').includes('CAP_SYS_ADMIN'))
    at.invalid('', context, `${conflict} \`capabilities.Add\` CAP_SYS_ADMIN`);
};

const procMount: Fact<PodScope> = (value, at) => {
  if (value === 'Unmasked' && optionalFlag(at.scope.spec, 'hostUsers') !== false)
    at.invalid('', value, '`hostUsers` must be false to use `Unmasked`');
};

export const containerSecurity = facts<PodScope>(
  { runAsUser: id, runAsGroup: id, procMount, ...profiles },
  checkEscalation,
);

const notOnWindows = 'cannot be set for a windows pod';

const windowsPod = facts(
  noneOf(['hostUsers', 'hostPID', 'hostIPC', 'shareProcessNamespace'], notOnWindows),
  {
    securityContext: facts(
      noneOf(
        [
          'appArmorProfile',
          'seLinuxOptions',
          'seccompProfile',
          'fsGroup',
          'fsGroupChangePolicy',
          'sysctls',
          'runAsUser',
          'runAsGroup',
          'supplementalGroups',
          'supplementalGroupsPolicy',
          'seLinuxChangePolicy',
        ],
        notOnWindows,
      ),
    ),
    ...allContainers(
      facts({
        securityContext: facts(
          noneOf(
            [
              'appArmorProfile',
              'seLinuxOptions',
              'seccompProfile',
              'capabilities',
              'readOnlyRootFilesystem',
              'privileged',
              'allowPrivilegeEscalation',
              'procMount',
              'runAsUser',
              'runAsGroup',
            ],
            notOnWindows,
          ),
        ),
      }),
    ),
  },
);

const linuxContext = {
  securityContext: facts(
    noneOf(['windowsOptions'], 'windows options cannot be set for a linux pod'),
  ),
};
const linuxPod = facts({ ...linuxContext, ...allContainers(facts(linuxContext)) });

/** Forbids fields that do not apply to the Pod's `os.name`. */
export const operatingSystem = facts({ os: { name: required('cannot be empty') } }, (spec, at) => {
  const name = text(spec, 'os', 'name');
  if (name === 'windows') windowsPod(spec, at);
  else if (name === 'linux') linuxPod(spec, at);
});
