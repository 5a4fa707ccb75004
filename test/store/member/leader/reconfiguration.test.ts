import type { MemberInfo } from '../../../../store/index.ts';
import {
  checkAdd,
  checkPromote,
  checkRemove,
  type Health,
} from '../../../../store/member/leader/reconfiguration.ts';
import { normalizePeerUrls, isPeerUrl } from '../../../../store/member/peer-urls.ts';

/** Builds a member list: `a` has started, `a?` has not, and `a-` is a learner. */
const members = (...specs: readonly string[]): readonly MemberInfo[] =>
  specs.map((spec) => ({
    id: BigInt(spec.charCodeAt(0)),
    name: spec.endsWith('?') ? '' : spec.charAt(0),
    peerUrls: [],
    clientUrls: [],
    isLearner: spec.endsWith('-'),
  }));
const id = (name: string): bigint => BigInt(name.charCodeAt(0));

/** Returns the health as seen from `a`. Members that are not listed are down. */
const connected = (...names: readonly string[]): Health => ({
  self: id('a'),
  connectedForMs: (member) => (names.map(id).includes(member) ? 5_000 : undefined),
});

const codeOf = (run: () => void): string => {
  try {
    run();
    return 'ok';
  } catch (error) {
    return (error as { readonly code: string }).code;
  }
};

describe('adding a member', () => {
  const add = (list: readonly MemberInfo[], health: Health, isLearner = false): string =>
    codeOf(() => {
      checkAdd(list, isLearner, health);
    });

  it('is allowed for a second member, although there is no quorum until it starts', () => {
    expect(add(members('a'), connected())).toBe('ok');
  });
  it('requires enough previously added members to have started', () => {
    expect(add(members('a', 'b?'), connected())).toBe('not-enough-started');
    expect(add(members('a', 'b', 'c?'), connected('b', 'c'))).toBe('not-enough-started');
    expect(add(members('a', 'b', 'c', 'd?'), connected('b', 'c', 'd'))).toBe('ok');
  });
  it('requires a stably connected quorum of the new size, counting the new member as down', () => {
    expect(add(members('a', 'b', 'c', 'd'), connected('b', 'c'))).toBe('ok');
    expect(add(members('a', 'b', 'c', 'd', 'e'), connected('b', 'c', 'd'))).toBe('ok');
    expect(add(members('a', 'b', 'c', 'd', 'e'), connected('b', 'c'))).toBe('unhealthy');
    expect(add(members('a', 'b', 'c'), connected('b'))).toBe('unhealthy');
    const justNow: Health = { self: id('a'), connectedForMs: () => 4_999 };
    expect(add(members('a', 'b', 'c'), justNow)).toBe('unhealthy');
    expect(add(members('a', 'b', 'c'), connected('b', 'c'))).toBe('ok');
  });
  it('allows one learner at a time, which need not have started', () => {
    expect(add(members('a', 'b?'), connected('b'), true)).toBe('ok');
    expect(add(members('a', 'b-'), connected('b'), true)).toBe('too-many-learners');
    expect(add(members('a', 'b-'), connected())).toBe('ok');
  });
});

describe('removing a member', () => {
  const remove = (list: readonly MemberInfo[], name: string, health: Health): string =>
    codeOf(() => {
      checkRemove(list, id(name), health);
    });

  it('is rejected for the last voter', () => {
    expect(remove(members('a'), 'a', connected())).toBe('not-enough-started');
    expect(remove(members('a', 'b-'), 'a', connected('b'))).toBe('not-enough-started');
  });
  it('requires a remaining quorum of started members', () => {
    expect(remove(members('a', 'b', 'c?'), 'b', connected('b', 'c'))).toBe('not-enough-started');
    expect(remove(members('a', 'b', 'c?'), 'c', connected('b', 'c'))).toBe('ok');
  });
  it('requires a remaining quorum of connected members', () => {
    expect(remove(members('a', 'b', 'c'), 'b', connected('b'))).toBe('unhealthy');
    expect(remove(members('a', 'b', 'c'), 'a', connected('b'))).toBe('unhealthy');
    expect(remove(members('a', 'b', 'c'), 'b', connected('b', 'c'))).toBe('ok');
  });
  it('is allowed for a member that is down, and always for a learner', () => {
    expect(remove(members('a', 'b', 'c'), 'c', connected('b'))).toBe('ok');
    expect(remove(members('a', 'b', 'c-'), 'c', connected())).toBe('ok');
    expect(remove(members('a', 'b'), 'z', connected('b'))).toBe('member-not-found');
  });
  it('treats a recently reconnected member as connected but not yet healthy', () => {
    const justNow: Health = { self: id('a'), connectedForMs: () => 4_999 };
    expect(remove(members('a', 'b'), 'b', justNow)).toBe('ok');
    expect(remove(members('a', 'b', 'c'), 'b', justNow)).toBe('unhealthy');
  });
});

describe('promoting a learner', () => {
  const promote = (list: readonly MemberInfo[], learner: number | undefined): string =>
    codeOf(() => {
      checkPromote(list, id('b'), learner === undefined ? undefined : { learner, leader: 100 });
    });

  it("requires 90% of the leader's log", () => {
    expect(promote(members('a', 'b-'), 89)).toBe('learner-not-ready');
    expect(promote(members('a', 'b-'), 90)).toBe('ok');
    expect(promote(members('a', 'b-'), undefined)).toBe('learner-not-ready');
  });
  it('is rejected for voters and non-members', () => {
    expect(promote(members('a', 'b'), 100)).toBe('member-not-learner');
    expect(promote(members('a'), 100)).toBe('member-not-found');
  });
  it('requires a quorum of started members', () => {
    expect(promote(members('a', 'b-', 'c?', 'd?'), 100)).toBe('not-enough-started');
  });
});

describe('peer URLs', () => {
  it('must consist of a scheme, a host and a port', () => {
    const good = [
      'http://a:1',
      'https://10.0.0.1:2380',
      'http://[::1]:2380',
      'unix://sock:1',
      'http://a:1/',
    ];
    const bad = [
      'a:1',
      'http://a',
      'http://a:1/x',
      'ftp://a:1',
      'http://a:65536',
      'http://u@a:1',
      'http://::1:1',
    ];
    expect(good.filter((url) => !isPeerUrl(url))).toEqual([]);
    expect(bad.filter((url) => isPeerUrl(url))).toEqual([]);
  });
  it('are sorted, because member IDs are derived from them', () => {
    expect(normalizePeerUrls(['http://b:1', 'http://a:1'])).toEqual(['http://a:1', 'http://b:1']);
    expect(() => normalizePeerUrls([])).toThrow(/URLs are invalid/);
  });
});
