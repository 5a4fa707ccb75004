// The text of `frontdesk test-controller --help`, apart from its flags.
import type { CommandHelp } from '../command.ts';

const details = `It runs COMMAND through the samples without faults, and then once for each fault, each time in a new
cluster. In a kubebuilder project, start with:
  frontdesk test-controller -k config/default --as-pod --sample config/samples -- ./bin/manager

Placeholders in COMMAND:
  {port}, {port:NAME}   A free port, which lets runs be parallel. The same NAME gets the same port.
  {kubeconfig}          The file that $KUBECONFIG names.
  {cert-dir}            The directory with the webhooks' tls.crt and tls.key.

The exit code is 0 without findings, 1 with findings, and 2 if the sweep is inconclusive or cannot
start.`;

const inputs = '-f crd.yaml --sample sample.yaml';

export const testControllerHelp: CommandHelp = {
  details,
  examples: [
    [
      'Check the set-up, with only the runs without faults.',
      `frontdesk test-controller ${inputs} --replay clean -- node operator.js`,
    ],
    [
      'Apply one kind of fault. "--faults all" applies all of them.',
      `frontdesk test-controller ${inputs} --faults restart -- node operator.js`,
    ],
  ],
  flagGroups: [
    { title: 'Scenario', names: ['sample', 'scenario', 'ignore', 'exec'] },
    {
      title: 'Set-up',
      names: ['filename', 'kustomize', 'as-pod', 'webhooks', 'namespace', 'service-account'],
    },
    { title: 'Runs', names: ['faults', 'quick', 'upgrade-from', 'replay', 'parallel'] },
    { title: 'Time', names: ['timeout', 'quiet-period', 'time-budget'] },
    { title: 'Result', names: ['output', 'report', 'fail-on-*', 'accept', 'optional-permission'] },
    { title: 'The cluster', names: ['kubernetes-version', 'simulated-nodes', 'pod-behavior-file'] },
  ],
};
