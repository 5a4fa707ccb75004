import { KnownSecrets } from '../../../../checkers/repository/secrets/known-secrets.ts';
import { ContainerProcess } from '../../../../checkers/test-controller/programs/container-process.ts';
import {
  excerptLogs,
  listFailures,
} from '../../../../checkers/test-controller/programs/describe-processes.ts';
import { RunningPod } from '../../../../checkers/test-controller/programs/running-pod.ts';
import { redactReport } from '../../../../checkers/test-controller/report/redact.ts';

function processWith(state, run = {}) {
  const process = new ContainerProcess({}, state.previous);
  const fields = { launch: {}, run: { ...process.run, ...run }, ...state };
  for (const [name, value] of Object.entries(fields))
    Object.defineProperty(process, name, { value });
  return process;
}

function podWith(process, state = {}) {
  const spec = { restartPolicy: 'Always' };
  const pod = new RunningPod({ metadata: { namespace: 'default', name: 'db' }, spec }, {});
  pod.latest.set('db', process);
  return Object.assign(pod, state);
}

const exited = (exitCode) => processWith({ hasExited: true }, { exitCode });
const stopped = processWith(
  { hasExited: true, isStopping: true, lastProbeFailure: 'Liveness probe failed' },
  { exitCode: 143 },
);

it.each([
  ['exited with code 0', exited(0)],
  ['is not ready', processWith({})],
  ['is waiting', processWith({ launch: undefined })],
  ['was stopped (Liveness probe failed)', stopped],
  ['exited with code 3', processWith({ previous: exited(3) })],
])('listFailures names a program that %s', (state, process) => {
  expect(listFailures([podWith(process)]).map(({ description }) => description)).toEqual([
    `the program of Pod default/db ${state}`,
  ]);
});

it.each([
  ['is ready after a restart', podWith(processWith({ previous: exited(3) }, { readyAfterMs: 0 }))],
  ['has completed its Job', podWith(exited(0), { mayComplete: true })],
  ['ends with its Pod', podWith(stopped, { isTerminating: true })],
])('listFailures leaves out a program that %s', (_, pod) => {
  expect(listFailures([pod])).toEqual([]);
});

it('the end of a private key is redacted in the result of excerptLogs', () => {
  const log = ['MIIEvQIBADAN', 'BgkqhkiG9w0B', '-----END PRIVATE KEY-----'].map((text) => ({
    text,
  }));
  const podLog = excerptLogs([podWith(processWith({ log }))]);
  expect(redactReport({ podLog }, new KnownSecrets())).toEqual({
    podLog: ['==> default/db <==', '[redacted]'],
  });
});
