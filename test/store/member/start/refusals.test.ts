import { refusals } from '../../../../store/member/start/refusals.ts';

it.each([
  ['https://10.1.0.2:2380', '--cluster-address=10.1.0.2'],
  ['https://[fd00::2]:2380', '--cluster-address=fd00::2'],
  ['https://10.1.0.2:7000', '--listen-peer-urls=https://10.1.0.2:7000'],
  ['http://127.0.0.1:2380', '--listen-peer-urls=http://127.0.0.1:2380'],
])('a member at %s that lacks its peer flags is told to use %s', (url, flag) => {
  expect(refusals.peerFlagsAreMissing({ name: 'b', peerUrls: [url] })).toBe(
    `this cluster member cannot become ready without its peer flags. Start it with --name=b ${flag}`,
  );
});
