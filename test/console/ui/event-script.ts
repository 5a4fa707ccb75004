// A scripted sequence of console events from three members: ada creates a Deployment, a controller
// updates its status, ben's update conflicts, and the leader fails and rejoins. Used to test the
// UI, and to view it without a server.
import type { ConsoleEvent, FieldChange, KeyChange } from '../../../console/events.ts';

export const scenarioStartMs = 1_790_000_000_000;
const names = ['member-1', 'member-2', 'member-3'] as const;
type UntimedEvent = ConsoleEvent extends infer Each
  ? Each extends ConsoleEvent
    ? Omit<Each, 'at'>
    : never
  : never;

export interface Write {
  readonly who: string;
  readonly agent: string;
  readonly method: string;
  readonly verb: string;
  readonly plural: string;
  readonly name: string;
  readonly query?: string;
  readonly subresource?: string;
  readonly summary: string;
  readonly defaulted?: readonly FieldChange[];
}

const kubectl = 'kubectl/v1.36.0 (linux/amd64) kubernetes/1a2b3c4';

export class EventScript {
  readonly events: ConsoleEvent[] = [];
  readonly #versions = new Map<string, number>();
  readonly #alive = new Set<string>(names);
  #at = scenarioStartMs;
  #id = 0;
  #index = 8;
  #revision = 1;
  #term = 2;
  #leader: string = names[1];
  #watches: string[] = [];

  wait(ms: number): this {
    this.#at += ms;
    return this;
  }

  emit(afterMs: number, untimed: UntimedEvent): void {
    this.#at += afterMs;
    this.events.push({ ...untimed, at: this.#at });
  }

  raftStatuses(): void {
    for (const member of this.#alive) {
      const role = member === this.#leader ? 'leader' : 'follower';
      this.#raftStatus(member, role, 0);
    }
  }

  #raftStatus(
    member: string,
    role: 'leader' | 'follower' | 'candidate',
    sinceHeartbeatMs: number,
  ): void {
    const index = this.#index;
    const [leader, term, revision] = [this.#leader, this.#term, this.#revision];
    const logs = { lastIndex: index, committed: index, applied: index };
    const electionTimeoutMs = member === names[0] ? 700 : 910;
    this.emit(0.05, {
      type: 'status',
      member,
      role,
      leader,
      term,
      ...logs,
      sinceHeartbeatMs,
      electionTimeoutMs,
      revision,
    });
  }

  watch(agent: string, plural: string): void {
    const id = `w${++this.#id}`;
    this.#watches.push(id);
    const path = `/apis/apps/v1/${plural}?watch=true`;
    const about = { method: 'GET', path, agent, verb: 'watch', plural, namespace: '', name: '' };
    this.emit(1, { type: 'request', member: names[0], id, ...about });
  }

  /** Emits an internal write, which has a log entry but no request. */
  own(...changes: readonly Omit<KeyChange, 'version' | 'type' | 'bytes'>[]): void {
    this.entry([], () => {
      this.#changes(changes);
    });
  }

  #changes(changes: readonly Omit<KeyChange, 'version' | 'type' | 'bytes'>[], id?: string): void {
    const created = changes.map((change) => {
      const version = (this.#versions.get(change.key) ?? 0) + 1;
      this.#versions.set(change.key, version);
      return { ...change, version, type: 'put' as const, bytes: 2500 };
    });
    const [revision, member] = [this.#revision, names[0]];
    this.emit(0.2, {
      type: 'changed',
      member,
      revision,
      changes: created,
      more: 0,
      ...(id && { id }),
    });
  }

  entry(ids: readonly string[], then: () => void, writes = true): void {
    const index = ++this.#index;
    const [leader, term] = [this.#leader, this.#term];
    const others = [...this.#alive].filter((name) => name !== leader);
    this.emit(0.3, { type: 'entry', member: leader, index, term, bytes: 2600, ids });
    for (const member of others)
      this.emit(0.4, { type: 'entry', member, index, term, bytes: 2600, ids: [] });
    this.emit(0.9, { type: 'saved', member: leader, index, by: leader });
    for (const [n, by] of others.entries()) {
      this.emit(n === 0 ? 1.8 : 1.7, { type: 'saved', member: leader, index, by });
      if (n === 0) {
        this.emit(0.05, { type: 'committed', member: leader, index });
        if (writes) this.#revision++;
        const revision = writes ? { revision: this.#revision } : {};
        this.emit(0.3, { type: 'applied', member: leader, index, ...revision });
        then();
      }
    }
    for (const member of others) {
      this.emit(0.1, { type: 'committed', member, index });
      this.emit(0.1, {
        type: 'applied',
        member,
        index,
        ...(writes && { revision: this.#revision }),
      });
    }
  }

  begin(write: Write): string {
    const id = `r${++this.#id}`;
    const { who, agent, method, verb, plural, name, query = '', subresource = '' } = write;
    const columnNumber = `/namespaces/default/${plural}${verb === 'create' ? '' : `/${name}`}${subresource}`;
    const group = plural === 'deployments' ? '/apis/apps/v1' : '/api/v1';
    const about = {
      method,
      path: group + columnNumber + query,
      agent,
      verb,
      plural,
      namespace: 'default',
      name,
    };
    const member = names[0];
    this.emit(1, { type: 'request', member, id, ...about });
    this.emit(0.4, { type: 'user', member, id, user: who });
    this.emit(0.8, { type: 'passed', member, id, stage: 'auth' });
    this.emit(1.7, { type: 'passed', member, id, stage: 'admission' });
    this.emit(1.1, { type: 'passed', member, id, stage: 'validation' });
    return id;
  }

  requestTxn(id: string, { plural, name, defaulted = [] }: Write): void {
    const key = `/registry/${plural}/default/${name}`;
    const member = names[0];
    const expected = this.#versions.has(key) ? this.#revision : 0;
    if (defaulted.length > 0) this.emit(0.4, { type: 'defaulted', member, id, changes: defaulted });
    this.emit(0.2, {
      type: 'txn',
      member,
      id,
      key,
      expected,
      deletes: false,
      bytes: 2500,
      others: 0,
    });
  }

  finish(id: string, { plural, name, summary, verb }: Write): void {
    const member = names[0];
    this.entry([id], () => {
      this.#changes([{ key: `/registry/${plural}/default/${name}`, summary }], id);
      const ids = plural === 'deployments' ? this.#watches : [];
      if (ids.length > 0)
        this.emit(0.5, { type: 'delivered', member, revision: this.#revision, ids, more: 0 });
      this.emit(0.6, { type: 'response', member, id, code: verb === 'create' ? 201 : 200 });
    });
    this.emit(0.3, { type: 'ended', member, id });
  }

  read({ agent, plural, name }: Write, code = 200): void {
    const id = `r${++this.#id}`;
    const member = names[0];
    const path = `/apis/apps/v1/namespaces/default/${plural}/${name}`;
    const about = { method: 'GET', path, agent, verb: 'get', plural, namespace: 'default', name };
    this.emit(1, { type: 'request', member, id, ...about });
    this.emit(0.4, { type: 'user', member, id, user: 'ada' });
    this.emit(0.8, { type: 'response', member, id, code });
    this.emit(0.2, { type: 'ended', member, id });
  }

  write(write: Write): void {
    const id = this.begin(write);
    this.requestTxn(id, write);
    this.finish(id, write);
  }

  conflict(write: Write, expected: number): void {
    const id = this.begin(write);
    const message =
      'Operation cannot be fulfilled on deployments.apps "web": the object has been modified; ' +
      'please apply your changes to the latest version and try again';
    this.emit(0.4, { type: 'response', member: names[0], id, code: 409, message, expected });
    this.emit(0.2, { type: 'ended', member: names[0], id });
  }

  kill(): void {
    this.#alive.delete(this.#leader);
    this.emit(0, { type: 'state', member: this.#leader, state: 'down' });
  }

  /** Emits status events without heartbeats from the leader for the given time. */
  silence(ms: number): void {
    for (let heard = 300; heard < ms; heard += 100) {
      this.wait(100);
      for (const member of this.#alive) this.#raftStatus(member, 'follower', heard);
    }
  }

  elect(): void {
    this.#term++;
    this.#raftStatus(names[0], 'candidate', 0);
    this.wait(6);
    this.#leader = names[0];
    this.raftStatuses();
    this.entry([], () => undefined, false);
  }

  rejoin(member: string): void {
    const missed = this.#index;
    this.emit(0, { type: 'state', member, state: 'starting' });
    this.emit(900, { type: 'state', member, state: 'running' });
    this.#alive.add(member);
    for (let index = missed - 3; index <= missed; index++) {
      const { term } = { term: this.#term };
      this.emit(3, { type: 'entry', member, index, term, bytes: 900, ids: [] });
      this.emit(2, { type: 'saved', member, index, by: member });
      this.emit(0.5, { type: 'applied', member, index });
    }
    this.raftStatuses();
  }
}

export const web: Write = {
  ...{
    who: 'ada',
    agent: kubectl,
    method: 'POST',
    verb: 'create',
    plural: 'deployments',
    name: 'web',
  },
  query: '?fieldManager=kubectl-client-side-apply&fieldValidation=Strict',
  summary: '3 × nginx:1.29',
  defaulted: [
    ['spec.progressDeadlineSeconds', '600'],
    ['spec.revisionHistoryLimit', '10'],
    ['spec.strategy', '{"type":"RollingUpdate"}'],
    ['spec.template.spec.dnsPolicy', 'ClusterFirst'],
    ['spec.template.spec.restartPolicy', 'Always'],
    ['spec.template.spec.schedulerName', 'default-scheduler'],
    ['spec.template.spec.securityContext', '{}'],
    ['spec.template.spec.terminationGracePeriodSeconds', '30'],
    ['spec.template.spec.containers[web].imagePullPolicy', 'IfNotPresent'],
    ['spec.template.spec.containers[web].resources', '{}'],
    ['spec.template.spec.containers[web].terminationMessagePath', '/dev/termination-log'],
    ['spec.template.spec.containers[web].terminationMessagePolicy', 'File'],
    ['metadata.uid', 'e1'],
  ].map(([path = '', now = '']) => ({ path, new: now })),
};
export const status: Write = {
  ...{
    who: 'system:serviceaccount:kube-system:deployment-controller',
    method: 'PUT',
    verb: 'update',
  },
  ...{ agent: 'kube-controller-manager/v1.36.0', plural: 'deployments', name: 'web' },
  ...{ subresource: '/status', summary: '3 × nginx:1.29, none ready' },
};
export const newer: Write = {
  ...{
    who: 'ben',
    agent: kubectl,
    method: 'PUT',
    verb: 'update',
    plural: 'deployments',
    name: 'web',
  },
  ...{ query: '?fieldManager=kubectl-replace', summary: '3 × nginx:1.30, none ready' },
};
const simple = (plural: string, name: string, summary: string): Write => ({
  ...{ who: 'ada', agent: kubectl, method: 'POST', verb: 'create', plural, name, summary },
  query: '?fieldManager=kubectl-create',
});

/**
 * Builds the full scenario: bootstrap, a few objects, a Deployment, a conflict, and a leader
 * failure and recovery.
 */
export function buildFullScenario(): EventScript {
  const script = new EventScript();
  script.raftStatuses();
  const own = (count: number, name: string): void => {
    const keys = Array.from({ length: count }, (_, n) => `/registry/${name}/${name}-${n}`);
    script.wait(20).own(...keys.map((key) => ({ key, summary: '' })));
  };
  own(1, 'authorities');
  own(1, 'secrets');
  own(104, 'clusterroles');
  own(1, 'serviceaccounts');
  own(5, 'services');
  own(1, 'endpoints');
  script.wait(60_000).write(simple('configmaps', 'web-config', 'greeting: hello'));
  script.wait(60_000).write(simple('pods', 'my-pod', 'nginx:1.29'));
  script.wait(60_000).write(simple('services', 'my-service', '10.0.0.219, port 80'));
  script.wait(30_000).watch('kube-controller-manager/v1.36.0', 'deployments');
  script.wait(5000).watch(kubectl, 'deployments');
  script.wait(60_000).write(web);
  script.wait(300).write(status);
  script.wait(45_000).conflict(newer, 11);
  script.wait(30_000).kill();
  script.silence(500);
  const waiting = script.begin(newer);
  script.requestTxn(waiting, newer);
  script.silence(700);
  script.elect();
  script.finish(waiting, newer);
  script.wait(1500).own({ key: '/registry/endpoints/endpoints-0', summary: '' });
  script.wait(900).own({ key: '/registry/endpointslices/default/kubernetes', summary: '' });
  script.wait(20_000).rejoin('member-2');
  script.wait(5000);
  return script;
}
