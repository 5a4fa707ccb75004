// Validates the Windows options of a security context: GMSA credentials, the user name and
// HostProcess containers.
import type { JsonObject } from '../../../apimachinery/kube-object.ts';
import { objectValidator, ifSet, type ObjectValidator } from '../../validation/validators.ts';
import { getBool, getOptionalBool } from '../../../apimachinery/field-accessors.ts';
import { stringFormat, subdomain } from '../../validation/value-validators.ts';
import { allContainers } from './validation-context.ts';

const maxCredentialKiB = 64;
const maxDomainLength = 256;
const maxUserLength = 104;
const netBios = /^[^\\/:*?"<>|.][^\\/:*?"<>|]{0,14}$/;
const dnsDomain =
  /^[a-zA-Z0-9](?:[a-zA-Z0-9-]{0,61}[a-zA-Z0-9])?(?:\.[a-zA-Z0-9](?:[a-zA-Z0-9-]{0,61}[a-zA-Z0-9])?)*$/;

function validateCredentialSpec(spec: string): string[] {
  if (spec === '') return ['gmsaCredentialSpec cannot be an empty string'];
  return Buffer.byteLength(spec) > maxCredentialKiB * 1024
    ? [`gmsaCredentialSpec size must be under ${maxCredentialKiB} KiB`]
    : [];
}

function validateUserName(name: string): string[] {
  if (name === '') return ['runAsUserName cannot be an empty string'];
  if (/[\x00-\x1f\x7f]/.test(name)) return ['runAsUserName cannot contain control characters'];
  const parts = name.split('\\');
  if (parts.length > 2) return ['runAsUserName cannot contain more than one backslash'];
  const [domain, user = ''] = parts.length === 2 ? parts : [undefined, name];
  const errors: string[] = [];
  if (domain !== undefined) {
    if (domain.length >= maxDomainLength)
      errors.push(`runAsUserName's Domain length must be under ${maxDomainLength} characters`);
    if (!netBios.test(domain) && (domain.length >= maxDomainLength || !dnsDomain.test(domain)))
      errors.push("runAsUserName's Domain doesn't match the NetBios nor the DNS format");
  }
  if (user === '') errors.push("runAsUserName's User cannot be empty");
  if (Buffer.byteLength(user) > maxUserLength)
    errors.push(`runAsUserName's User length must not be longer than ${maxUserLength} characters`);
  if (/^[. ]+$/.test(user))
    errors.push("runAsUserName's User cannot contain only periods or spaces");
  if (/["/\\:;|=,+*?<>@[\]]/.test(user))
    errors.push('runAsUserName\'s User cannot contain the following characters: "/\\:;|=,+*?<>@[]');
  return errors;
}

export const windowsOptions = objectValidator({
  gmsaCredentialSpecName: ifSet(subdomain),
  gmsaCredentialSpec: ifSet(stringFormat(validateCredentialSpec)),
  runAsUserName: ifSet(stringFormat(validateUserName)),
});

const getHostProcess = (parent: JsonObject): boolean | undefined =>
  getOptionalBool(parent, 'securityContext', 'windowsOptions', 'hostProcess');

interface HostProcessCounts {
  readonly podHostProcess: boolean | undefined;
  hostProcesses: number;
  containers: number;
}

const countContainers = objectValidator(
  allContainers(
    objectValidator<HostProcessCounts>((container, ctx) => {
      const { podHostProcess } = ctx.scope;
      const containerHostProcess = getHostProcess(container);
      if (
        podHostProcess !== undefined &&
        containerHostProcess !== undefined &&
        containerHostProcess !== podHostProcess
      )
        ctx.invalid(
          'securityContext.windowsOptions.hostProcess',
          containerHostProcess,
          `pod hostProcess value must be identical if both are specified, was ${podHostProcess}`,
        );
      ctx.scope.containers++;
      if (containerHostProcess ?? podHostProcess ?? false) ctx.scope.hostProcesses++;
    }),
  ),
);

/** Either all containers or none must be HostProcess containers, and they require `hostNetwork`. */
export const checkHostProcess: ObjectValidator = (spec, ctx) => {
  const counts: HostProcessCounts = {
    podHostProcess: getHostProcess(spec),
    hostProcesses: 0,
    containers: 0,
  };
  countContainers(spec, ctx.withScope(counts));
  if (counts.hostProcesses === 0) return;
  if (counts.hostProcesses !== counts.containers)
    ctx.invalid(
      '',
      '',
      'If pod contains any hostProcess containers then all containers must be HostProcess containers',
      { origin: 'incomplete' },
    );
  if (!getBool(spec, 'hostNetwork'))
    ctx.invalid(
      'hostNetwork',
      false,
      'hostNetwork must be true if pod contains any hostProcess containers',
    );
};
