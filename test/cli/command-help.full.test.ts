// Runs the examples in the help of each command, in bash and in the order of the help.
import { cp, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { commands } from '../../cli/command-table.ts';
import { root } from '../docs/pages.ts';
import { createProject, pageTimeoutMs, runScript } from '../docs/run-page.ts';
import { onTestFinished } from '../support/cleanup.ts';

/** Commands that share one shell, after its set-up. Each other command has a shell of its own. */
const sessions = [
  {
    names: [
      'apply',
      'get',
      'watch',
      'inspect',
      'at',
      'log',
      'blame',
      'kubeconfig',
      'cluster-info',
      'create',
      'run',
      'label',
      'patch',
      'replace',
      'scale',
      'annotate',
      'expose',
      'set',
      'edit',
      'rollout',
      'wait',
      'diff',
      'describe',
      'logs',
      'explain',
      'api-resources',
      'delete',
      'config',
    ],
    // The examples name the revision 100, which must be before their first Pod.
    setup: `start_server --simulated-nodes=1
      export KUBE_EDITOR=true
      for i in {1..100}; do echo "--- {apiVersion: v1, kind: Secret, metadata: {name: s$i}}"; done |
        sed 's/^--- /---\\n/' | frontdesk apply -f -`,
  },
  { names: ['etcd', 'apiserver'], setup: '' },
  {
    names: ['member', 'snapshot', 'open'],
    setup: 'start_server --listen-client-urls=http://127.0.0.1:2379',
  },
  {
    names: ['recover'],
    setup:
      'start_server; frontdesk snapshot key > recovery.key; frontdesk snapshot save backup.db; stop_servers',
  },
  { names: ['kube-apiserver'], setup: 'frontdesk etcd' },
  {
    names: ['test-controller'],
    setup: `cp node_modules/frontdesk/docs/examples/buggy-operator/* .
      ln -s frontdesk/node_modules/@kubernetes node_modules/`,
  },
  { names: ['envtest-assets', 'completion', 'version'], setup: '' },
];
const otherNames = Object.keys(commands).filter((name) =>
  sessions.every(({ names }) => !names.includes(name)),
);

/** Starts a command that does not end in the background, and waits for its first result. */
function toScript(line) {
  const launch = (ready) => line.replace('frontdesk', `launch '${ready}' node "$PROGRAM"`);
  if (line.startsWith('frontdesk watch')) return launch('ADDED.*my-pod');
  if (line.startsWith('frontdesk kube-apiserver'))
    return `${launch('is ready')} --secure-port=6443`;
  if (line.startsWith('frontdesk serve')) return `${line}\nstop_servers`;
  if (line !== 'frontdesk learn') return line;
  return `${launch('Ctrl-C')}\neval "$(grep -h 'export KUBECONFIG' "$STATE"/server.*/log)"`;
}

it.each([...sessions, ...otherNames.map((name) => ({ names: [name], setup: '' }))])(
  'the examples of $names succeed',
  async ({ names, setup }) => {
    const directory = await createProject();
    onTestFinished(() => rm(directory, { recursive: true, force: true, maxRetries: 5 }));
    // `validate` renders no chart behind a link that leads out of the project.
    await cp(join(root, 'manifests'), join(directory, 'manifests'), { recursive: true });
    const helps = await Promise.all(names.map((name) => commands[name].help()));
    const lines = helps.flatMap(({ examples }) => examples.map(([, line]) => toScript(line)));
    await runScript([setup, ...lines, 'touch "$STATE/finished"'].join('\n'), directory);
    // An example could end the shell with success before the others have run.
    expect(await readdir(directory)).toContain('finished');
  },
  pageTimeoutMs,
);
