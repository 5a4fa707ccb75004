import { requestIdKey, Trace, type TraceMark, type Member } from '../../store/index.ts';
import { selectRequestMarks } from '../support/servers/request-marks.ts';
import { TestNodes } from './member/test-nodes.ts';

const nodes = new TestNodes();
afterAll(() => nodes.close());

it('Trace records nothing while it has no listener', () => {
  const trace = new Trace(nodes.clock);
  expect(trace.mark).toBeUndefined();
  const received: TraceMark[] = [];
  const stop = trace.listen((marked) => received.push(marked));
  trace.mark?.('committed', { index: 7 });
  expect(received).toMatchObject([{ mark: 'committed', index: 7 }]);
  stop();
  expect(trace.mark).toBeUndefined();
});

describe('tracing in a three-member cluster', () => {
  const names = ['a', 'b', 'c'];
  const traces = new Map(names.map((name) => [name, new Trace(nodes.clock)]));
  let members: readonly Member[] = [];

  beforeAll(async () => {
    await nodes.allocateUrls(...names);
    const initialCluster = nodes.cluster(...names);
    members = await Promise.all(
      names.map((name) => nodes.start(name, { initialCluster, trace: traces.get(name)! })),
    );
  });

  /** Traces a write through `member` until `disks` members have persisted its entry. */
  async function traceWrite(
    member: Member,
    id: string,
    disks: number,
  ): Promise<readonly TraceMark[]> {
    const trace = traces.get(member.name)!;
    const marks: TraceMark[] = [];
    const saved = new Promise<void>((resolve) => {
      trace.listen((marked) => {
        marks.push(marked);
        if (saversOf(selectRequestMarks(id, marks)).size === disks) resolve();
      });
    });
    await Promise.all([put(member, id), put(member, 'another')]);
    await saved;
    return selectRequestMarks(id, marks);
  }

  it('the leader traces a write until every member has persisted it', async () => {
    const journey = await traceWrite(
      members.find(({ isLeader }) => isLeader)!,
      'apply-1',
      3,
    );
    expect(withoutDisks(journey)).toEqual([
      'proposed',
      'entryAppended',
      'committed',
      'applied',
      'entryApplied',
    ]);
  });

  it('a follower traces the same stages and its own save', async () => {
    const journey = await traceWrite(
      members.find(({ isLeader }) => !isLeader)!,
      'apply-2',
      1,
    );
    expect(withoutDisks(journey)).toEqual([
      'proposed',
      'entryAppended',
      'committed',
      'applied',
      'entryApplied',
    ]);
  });
});

const saversOf = (journey: readonly TraceMark[]): ReadonlySet<bigint> =>
  new Set(journey.flatMap((each) => (each.mark === 'entrySynced' ? [each.member] : [])));

const withoutDisks = (journey: readonly TraceMark[]): readonly string[] =>
  journey.map(({ mark }) => mark).filter((mark) => mark !== 'entrySynced');

const put = (member: Member, key: string): Promise<unknown> =>
  member.store.txn({
    compare: [],
    success: [{ type: 'put', key: Buffer.from(key), value: Buffer.from('x') }],
    failure: [],
    [requestIdKey]: key,
  });
