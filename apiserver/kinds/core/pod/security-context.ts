// Validates the security contexts of a Pod and its containers: user and group IDs, profiles,
// sysctls, and conflicting or OS-specific fields.
import { stringOrEmpty } from '../../../apimachinery/kube-object.ts';
import { noneOf } from '../../validation/union-validators.ts';
import {
  type FieldValidator,
  ifAnySet,
  objectValidator,
  ifSet,
  stopAtFirstError,
  eachItem,
  ifNonEmpty,
  mustBeSet,
  mustBeNonEmpty,
  type ObjectValidator,
  unique,
  reportLevelsUp,
  fromRelease,
} from '../../validation/validators.ts';
import {
  getBool,
  isSet,
  getOptionalBool,
  getString,
  getStrings,
} from '../../../apimachinery/field-accessors.ts';
import {
  between,
  maxBytes,
  forbidden,
  oneOf,
  stringWhere,
} from '../../validation/value-validators.ts';
import { descendingPath } from './paths.ts';
import { allContainers, type PodScope } from './validation-context.ts';
import { windowsOptions } from './windows.ts';
import { wasSentEmpty } from '../../../schema/empty-collections.ts';

const userOrGroupId = between(0, 2 ** 31 - 1);

const profileType = oneOf('Localhost', 'RuntimeDefault', 'Unconfined');

const seccompProfile = objectValidator(
  { type: mustBeNonEmpty('type is required when seccompProfile is set', profileType) },
  (profile, ctx) => {
    if (getString(profile, 'type') === 'Localhost') localSeccomp(profile, ctx);
    else if (isSet(profile, 'localhostProfile'))
      ctx.invalid('localhostProfile', profile, 'can only be set when seccomp type is Localhost', {
        reads: ['type'],
      });
  },
);
const localSeccomp = objectValidator({
  localhostProfile: mustBeSet('must be set when seccomp type is Localhost', descendingPath),
});

const appArmorProfile = objectValidator(
  { type: mustBeNonEmpty('type is required when appArmorProfile is set', profileType) },
  (profile, ctx) => {
    const type = getString(profile, 'type');
    const local = profile['localhostProfile'];
    if (type === 'Localhost') localAppArmor(profile, ctx);
    else if (['RuntimeDefault', 'Unconfined'].includes(type) && isSet(profile, 'localhostProfile'))
      ctx.invalid('localhostProfile', local, 'can only be set when AppArmor type is Localhost', {
        reads: ['type'],
      });
  },
);
const missingProfileMessage = 'must be set when AppArmor type is Localhost';
const localAppArmor = objectValidator({
  localhostProfile: [
    mustBeSet(
      missingProfileMessage,
      stopAtFirstError(
        stringWhere((path) => path.trim() === path, 'must not be padded with whitespace'),
        mustBeNonEmpty(missingProfileMessage),
      ),
    ),
    maxBytes(4095),
  ],
});

const profiles = { seccompProfile, windowsOptions, appArmorProfile };

const maxSysctlLength = 253;
const sysctlPattern = '^([a-z0-9]([-_a-z0-9]*[a-z0-9])?[\\./])*[a-z0-9]([-_a-z0-9]*[a-z0-9])?$';
const sysctlName = /^([a-z0-9]([-_a-z0-9]*[a-z0-9])?[./])*[a-z0-9]([-_a-z0-9]*[a-z0-9])?$/;

const sysctl = stringWhere(
  (name) => name.length <= maxSysctlLength && sysctlName.test(name),
  `must have at most ${maxSysctlLength} characters and match regex ${sysctlPattern}`,
);

/**
 * The sysctls that would affect the node if the Pod shares that host namespace. The first separator
 * of a name, a dot or a slash, is the only one: `net.ipv4.x` and `net/ipv4/x` are the same sysctl.
 */
const hostSysctls = [
  ['hostNetwork', /^net[./]/],
  ['hostIPC', /^kernel[./](?:sem|shm(?:all|max|mni|_rmid_forced)?|msg(?:max|mnb|mni)?)$/],
  ['hostIPC', /^fs([./])mqueue\1/],
] as const;

const notHostSysctl: FieldValidator<PodScope> = (value, ctx) => {
  for (const [field, pattern] of hostSysctls)
    if (pattern.test(stringOrEmpty(value)) && getBool(ctx.scope.spec, field))
      ctx.invalid('', value, `may not be specified when '${field}' is true`);
};

const podContext = objectValidator<PodScope>({
  fsGroup: userOrGroupId,
  runAsUser: userOrGroupId,
  runAsGroup: userOrGroupId,
  supplementalGroups: eachItem(userOrGroupId),
  supplementalGroupsPolicy: ifSet(oneOf('Merge', 'Strict')),
  fsGroupChangePolicy: ifSet(oneOf('Always', 'OnRootMismatch')),
  // kube-apiserver accepts `MountOption` only with the gate SELinuxMount, which is on from 1.37.
  seLinuxChangePolicy: ifSet(
    fromRelease(37, oneOf('MountOption', 'Recursive'), oneOf('Recursive')),
  ),
  sysctls: eachItem({ name: [mustBeNonEmpty(stopAtFirstError(sysctl, unique)), notHostSysctl] }),
  ...profiles,
});

const userNamespaceMessage = 'when `hostUsers` is false';
/** Block devices are owned by host users, so they cannot be used in a user namespace. */
const noVolumeDevices = objectValidator(
  allContainers(objectValidator({ volumeDevices: ifNonEmpty(forbidden(userNamespaceMessage)) })),
);

/** Maps each host namespace field to its spelling in kube-apiserver's errors. */
const hostNamespaces = { hostNetwork: 'hostNetwork', hostPID: 'HostPID', hostIPC: 'HostIPC' };

export const podSecurity = objectValidator<PodScope>(
  ifAnySet(['shareProcessNamespace', 'hostUsers'], (spec, ctx) => {
    if (getBool(spec, 'shareProcessNamespace') && getBool(spec, 'hostPID'))
      ctx.invalid(
        ctx.release.hasRule(37) ? 'shareProcessNamespace' : 'securityContext.shareProcessNamespace',
        true,
        'ShareProcessNamespace and HostPID cannot both be enabled',
      );
    if (getOptionalBool(spec, 'hostUsers') !== false) return;
    for (const [field, reportedName] of Object.entries(hostNamespaces))
      if (getBool(spec, field)) ctx.forbidden(reportedName, userNamespaceMessage);
    noVolumeDevices(spec, ctx);
  }),
  { securityContext: podContext },
);

const checkEscalation: ObjectValidator = (context, ctx) => {
  if (getOptionalBool(context, 'allowPrivilegeEscalation') !== false) return;
  const conflict = 'cannot set `allowPrivilegeEscalation` to false and';
  if (getBool(context, 'privileged'))
    ctx.invalid('', context, `${conflict} \`privileged\` to true`);
  if (getStrings(context, 'capabilities', 'add').includes('CAP_SYS_ADMIN'))
    ctx.invalid('', context, `${conflict} \`capabilities.Add\` CAP_SYS_ADMIN`);
};

const procMount: FieldValidator<PodScope> = (value, ctx) => {
  if (value === 'Unmasked' && getOptionalBool(ctx.scope.spec, 'hostUsers') !== false)
    ctx.invalid('', value, '`hostUsers` must be false to use `Unmasked`');
};

export const containerSecurity = objectValidator<PodScope>(
  {
    runAsUser: userOrGroupId,
    runAsGroup: userOrGroupId,
    procMount: ifSet(oneOf('Default', 'Unmasked'), procMount),
    ...profiles,
  },
  checkEscalation,
);

const notOnWindows = 'cannot be set for a windows pod';

const windowsPod = objectValidator(
  noneOf(['hostUsers', 'hostPID', 'hostIPC', 'shareProcessNamespace'], notOnWindows),
  {
    securityContext: objectValidator(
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
      (context, ctx) => {
        if (wasSentEmpty(context, 'supplementalGroups'))
          ctx.forbidden('supplementalGroups', notOnWindows);
      },
    ),
    ...allContainers(
      objectValidator({
        securityContext: objectValidator(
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
  securityContext: objectValidator(
    noneOf(['windowsOptions'], 'windows options cannot be set for a linux pod'),
  ),
};
const linuxPod = objectValidator({
  ...linuxContext,
  ...allContainers(objectValidator(linuxContext)),
});

/** Forbids fields that do not apply to the Pod's `os.name`. */
export const osSpecificFields = objectValidator(
  { os: { name: mustBeNonEmpty(reportLevelsUp(1, oneOf('linux', 'windows'))) } },
  ifAnySet(['os'], (spec, ctx) => {
    const name = getString(spec, 'os', 'name');
    if (name === 'windows') windowsPod(spec, ctx);
    else if (name === 'linux') linuxPod(spec, ctx);
  }),
);
