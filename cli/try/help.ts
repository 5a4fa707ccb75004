// The text of `frontdesk try --help`, apart from its flags.
import type { CommandHelp } from '../command.ts';

export const tryHelp: CommandHelp = {
  details: `PATH is a chart (needs helm), a kustomization (needs kubectl or kustomize) or manifests. It is
installed, upgraded, restarted, drained and uninstalled. With only -f or a COMMAND, which runs with
KUBECONFIG set, the installation alone is checked. No container runs.

Several PATHs, or the projects of .frontdesk.yaml, run in parallel and get one summary. Each project
and each file of --each-values is a case, with a cluster of its own.

An error or a warning fails the run. A note, which depends on your cluster, does not. The exit code
is 0 if the run passes, 1 if it fails, and 2 for a usage error.`,
  examples: [
    ['Run the five default phases on manifests.', 'frontdesk try manifests/examples/web.yaml'],
    [
      'Install a chart with a value, and check only its rollouts and evictions.',
      'frontdesk try manifests/charts/wiki --set replicas=2 --phases restart,drain',
    ],
    [
      'Check the installation by any command, and write a report for CI.',
      'frontdesk try -o junit -- kubectl apply -f manifests/examples/web.yaml > report.xml',
    ],
  ],
  flagGroups: [
    {
      title: 'Project',
      names: [
        'kustomize',
        'filename',
        'recursive',
        'namespace',
        'values',
        'set',
        'set-string',
        'release-name',
      ],
    },
    {
      title: 'Repository',
      names: [
        'base',
        'config',
        'each-values',
        'changed-since',
        'only-changed',
        'confine-to-repository',
        'parallel',
      ],
    },
    {
      title: 'Remote charts and sources',
      names: ['download', 'download-from', 'chart-cache', 'source'],
    },
    { title: 'Phases', names: ['phases', 'upgrade-from*', 'upgrade-*', 'before'] },
    {
      title: 'Verdict',
      names: ['output', 'verbose', 'report', 'fail-on-*', 'only-new-findings', 'ignore'],
    },
    {
      title: 'Cluster',
      names: [
        'kubernetes-version',
        'api-versions',
        'feature-gates',
        'simulated-nodes',
        'simulation-*',
        'pod-behavior-file',
        'timeout',
      ],
    },
  ],
};
