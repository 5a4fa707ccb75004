// Validates the Windows options of a security context: GMSA credentials, the user name and
// HostProcess containers.
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import { facts, given, type Rule } from '../../validation/validators.js';
import { flag, optionalFlag } from '../../validation/field-accessors.js';
import { format, subdomain } from '../../validation/value-validators.js';
import { allContainers } from './validation-context.js';

const credentialKiBMax = 64;
const domainMax = 256;
const userMax = 104;
const netBios = /^[^\\/:*?"<>|.][^\\/:*?"<>|]{0,14}$/;
const dnsDomain =
  /^[a-zA-Z0-9](?:[a-zA-Z0-9-]{0,61}[a-zA-Z0-9])?(?:\.[a-zA-Z0-9](?:[a-zA-Z0-9-]{0,61}[a-zA-Z0-9])?)*$/;

function credentialProblems(spec: string): string[] {
  if (spec === '') return ['gmsaCredentialSpec cannot be an empty string'];
  return Buffer.byteLength(spec) > credentialKiBMax * 1024
    ? [`gmsaCredentialSpec size must be under ${credentialKiBMax} KiB`]
    : [];
}

function userNameProblems(name: string): string[] {
  if (name === '') return ['runAsUserName cannot be an empty string'];
  if (/[\x00-\x1f\x7f]/.test(name)) return ['runAsUserName cannot contain control characters'];
  const parts = name.split('\\');
  if (parts.length > 2) return ['runAsUserName cannot contain more than one backslash'];
  const [domain, user = ''] = parts.length === 2 ? parts : [undefined, name];
  const problems: string[] = [];
  if (domain !== undefined) {
    if (domain.length >= domainMax)
      problems.push(`runAsUserName's Domain length must be under ${domainMax} characters`);
    if (!netBios.test(domain) && (domain.length >= domainMax || !dnsDomain.test(domain)))
      problems.push("runAsUserName's Domain doesn't match the NetBios nor the DNS format");
  }
  if (user === '') problems.push("runAsUserName's User cannot be empty");
  if (user.length > userMax)
    problems.push(`runAsUserName's User length must not be longer than ${userMax} characters`);
  if (/^[. ]+$/.test(user))
    problems.push("runAsUserName's User cannot contain only periods or spaces");
  if (/["/\\:;|=,+*?<>@[\]]/.test(user))
    problems.push(
      'runAsUserName\'s User cannot contain the following characters: "/\\:;|=,+*?<>@[]',
    );
  return problems;
}

export const windowsOptions = facts({
  gmsaCredentialSpecName: given(subdomain),
  gmsaCredentialSpec: given(format(credentialProblems)),
  runAsUserName: given(format(userNameProblems)),
});

const hostProcessOf = (parent: JsonObject): boolean | undefined =>
  optionalFlag(parent, 'securityContext', 'windowsOptions', 'hostProcess');

interface Counts {
  readonly ofPod: boolean | undefined;
  hostProcesses: number;
  containers: number;
}

const countContainers = facts(
  allContainers(
    facts<Counts>((container, at) => {
      const { ofPod } = at.scope;
      const own = hostProcessOf(container);
      if (ofPod !== undefined && own !== undefined && own !== ofPod)
        at.invalid(
          'securityContext.windowsOptions.hostProcess',
          own,
          `pod hostProcess value must be identical if both are specified, was ${ofPod}`,
        );
      at.scope.containers++;
      if (own ?? ofPod ?? false) at.scope.hostProcesses++;
    }),
  ),
);

/** Either all containers or none must be HostProcess containers, and they require `hostNetwork`. */
export const checkHostProcess: Rule = (spec, at) => {
  const counts: Counts = { ofPod: hostProcessOf(spec), hostProcesses: 0, containers: 0 };
  countContainers(spec, at.with(counts));
  if (counts.hostProcesses === 0) return;
  if (counts.hostProcesses !== counts.containers)
    at.invalid(
      '',
      '',
      'If pod contains any hostProcess containers then all containers must be HostProcess containers',
    );
  if (!flag(spec, 'hostNetwork'))
    at.invalid(
      'hostNetwork',
      false,
      'hostNetwork must be true if pod contains any hostProcess containers',
    );
};
