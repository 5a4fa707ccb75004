import { cellValueAt } from '../../../../apiserver/kinds/columns/duration.ts';
import type { JsonObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import { builtInResources } from '../../../../apiserver/kinds/built-in-resources.ts';
import { kinds } from '../../../support/objects/kinds.ts';

const pods = builtInResources(kinds).find(({ plural }) => plural === 'pods');
const nowMs = Date.parse('2026-01-01T01:00:00Z');
const created = '2026-01-01T00:00:00Z';

function cells(object: JsonObject): Record<string, unknown> {
  const members = pods.readColumnMembers(Buffer.from(JSON.stringify(object)));
  return Object.fromEntries(
    pods.columns.map((it) => [it.name, cellValueAt(it.cell(members), nowMs)]),
  );
}

const running = (name: string, more: JsonObject = {}): JsonObject => ({
  name,
  ready: true,
  restartCount: 0,
  state: { running: {} },
  ...more,
});

function pod(status: JsonObject, spec: JsonObject = {}, metadata: JsonObject = {}): unknown[] {
  const { Ready, Status, Restarts } = cells({
    metadata: { name: 'x', creationTimestamp: created, ...metadata },
    spec: { containers: [{ name: 'a' }, { name: 'b' }], ...spec },
    status: { phase: 'Running', ...status },
  });
  return [Ready, Status, Restarts];
}

describe('pod columns', () => {
  it('count ready containers and restarts, with the time of the last one', () => {
    const restarted = {
      restartCount: 3,
      lastState: { terminated: { finishedAt: '2026-01-01T00:55:00Z' } },
    };
    expect(pod({ containerStatuses: [running('a', restarted), running('b')] })).toEqual([
      '2/2',
      'Running',
      '3 (5m ago)',
    ]);
  });

  it('show why a container waits or ended', () => {
    const waiting = { ready: false, state: { waiting: { reason: 'ImagePullBackOff' } } };
    expect(pod({ containerStatuses: [running('a', waiting), running('b')] })[1]).toBe(
      'ImagePullBackOff',
    );
    const failed = { ready: false, state: { terminated: { exitCode: 2 } } };
    expect(pod({ containerStatuses: [running('a', failed)] })[1]).toBe('ExitCode:2');
    const killed = { ready: false, state: { terminated: { signal: 9, exitCode: 137 } } };
    expect(pod({ containerStatuses: [running('a', killed)] })[1]).toBe('Signal:9');
  });

  it('say NotReady when one container completed and the others run', () => {
    const done = { ready: false, state: { terminated: { reason: 'Completed', exitCode: 0 } } };
    const containerStatuses = [running('a', done), running('b')];
    expect(pod({ containerStatuses })).toEqual(['1/2', 'NotReady', '0']);
    const conditions = [{ type: 'Ready', status: 'True' }];
    expect(pod({ containerStatuses, conditions })[1]).toBe('Running');
  });

  it('say why a container failed beside one that completed, unless the pod is ready', () => {
    const done = { ready: false, state: { terminated: { reason: 'Completed', exitCode: 0 } } };
    const failed = { ready: false, state: { terminated: { reason: 'OOMKilled', exitCode: 137 } } };
    const containerStatuses = [running('a', done), running('b', failed), running('c')];
    expect(pod({ containerStatuses })[1]).toBe('OOMKilled');
    const conditions = [{ type: 'Ready', status: 'True' }];
    expect(pod({ containerStatuses, conditions })[1]).toBe('Running');
  });

  it('count how many init containers are done', () => {
    const initContainers = [{ name: 'i' }, { name: 'j' }];
    const done = { name: 'i', restartCount: 0, state: { terminated: { exitCode: 0 } } };
    const initContainerStatuses = [done, { name: 'j', restartCount: 1, state: { running: {} } }];
    expect(pod({ phase: 'Pending', initContainerStatuses }, { initContainers })).toEqual([
      '0/2',
      'Init:1/2',
      '1',
    ]);
  });

  it('show why an init container failed or waits', () => {
    const initContainers = [{ name: 'i' }];
    const status = (state: JsonObject): unknown =>
      pod({ initContainerStatuses: [{ name: 'i', state }] }, { initContainers })[1];
    expect(status({ terminated: { exitCode: 1 } })).toBe('Init:ExitCode:1');
    expect(status({ terminated: { exitCode: 1, reason: 'Error' } })).toBe('Init:Error');
    expect(status({ waiting: { reason: 'CrashLoopBackOff' } })).toBe('Init:CrashLoopBackOff');
    expect(status({ waiting: { reason: 'PodInitializing' } })).toBe('Init:0/1');
  });

  it('count a started sidecar among the containers', () => {
    const initContainers = [{ name: 's', restartPolicy: 'Always' }];
    const initContainerStatuses = [running('s', { started: true, restartCount: 2 })];
    const containerStatuses = [running('a'), running('b')];
    expect(pod({ initContainerStatuses, containerStatuses }, { initContainers })).toEqual([
      '3/3',
      'Running',
      '2',
    ]);
  });

  it('exclude a terminated sidecar from Ready but count its restarts', () => {
    const initContainers = [{ name: 's', restartPolicy: 'Always' }, { name: 'i' }];
    const ended = { started: true, restartCount: 2, state: { terminated: { exitCode: 0 } } };
    const initContainerStatuses = [running('s', ended), running('i', { restartCount: 5 })];
    const containerStatuses = [running('a', { restartCount: 1 }), running('b')];
    const conditions = [{ type: 'Initialized', status: 'True' }];
    const status = { initContainerStatuses, containerStatuses, conditions };
    expect(pod(status, { initContainers })).toEqual(['2/3', 'Init:1/2', '3']);
    expect(pod({ ...status, conditions: [] }, { initContainers })).toEqual([
      '0/3',
      'Init:1/2',
      '7',
    ]);
  });

  it('say Terminating for a pod that is being deleted, unless it has ended or its node is lost', () => {
    const terminating = { deletionTimestamp: created };
    expect(pod({}, {}, terminating)[1]).toBe('Terminating');
    expect(pod({ phase: 'Failed' }, {}, terminating)[1]).toBe('Failed');
    expect(pod({ reason: 'NodeLost' }, {}, terminating)[1]).toBe('Unknown');
  });

  it('show gates, IPs and the Pod-level reason', () => {
    const gated = { conditions: [{ type: 'PodScheduled', reason: 'SchedulingGated' }] };
    expect(pod({ phase: 'Pending', ...gated })[1]).toBe('SchedulingGated');
    expect(pod({ phase: 'Failed', reason: 'Evicted' })[1]).toBe('Evicted');
    const wide = cells({
      spec: { nodeName: 'n', readinessGates: [{ conditionType: 'g' }, { conditionType: 'h' }] },
      status: { podIPs: [{ ip: '10.0.0.1' }], conditions: [{ type: 'g', status: 'True' }] },
    });
    expect(wide).toMatchObject({
      IP: '10.0.0.1',
      Node: 'n',
      'Nominated Node': '<none>',
      'Readiness Gates': '1/2',
    });
  });
});
