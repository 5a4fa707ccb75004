import { describeWithEtcd } from '../support/programs/describe-with-etcd.ts';
import { describeWithPodNetwork } from '../support/programs/describe-with-pod-network.ts';
import { blocksOf, handwrittenPages, isCommandBlock } from './pages.ts';
import { pageTimeoutMs, runPage } from './run-page.ts';

const commandsOf = (path: string) => blocksOf(path).filter(isCommandBlock);
const usesEtcd = (path: string) => commandsOf(path).some(({ code }) => code.includes('etcdctl'));
const usesHaproxy = (path: string) => commandsOf(path).some(({ code }) => code.includes('haproxy'));
const usesPodPrograms = (path: string) =>
  commandsOf(path).some(({ code }) => code.includes('--pod-program'));

// test/e2e/readme.gate.test.ts runs the README.
const guides = handwrittenPages.filter(
  (path) => path !== 'README.md' && commandsOf(path).length > 0,
);

describe('guides', () => {
  const paths = guides.filter((path) => !usesEtcd(path) && !usesPodPrograms(path));
  it.each(paths)('%s works as written', runPage, pageTimeoutMs);
});

describeWithPodNetwork('guides that run programs in Pods', () => {
  it.each(guides.filter(usesPodPrograms))('%s works as written', runPage, pageTimeoutMs);
});

describeWithEtcd('guides that use etcd', () => {
  const paths = guides.filter((path) => usesEtcd(path) && !usesHaproxy(path));
  it.each(paths)('%s works as written', runPage, pageTimeoutMs);
});

describeWithEtcd(
  'guides that use etcd and HAProxy',
  () => {
    it.each(guides.filter(usesHaproxy))('%s works as written', runPage, pageTimeoutMs);
  },
  ['haproxy', 'openssl'],
);
