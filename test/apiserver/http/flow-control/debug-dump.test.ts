import { dumpReply } from '../../../../apiserver/http/flow-control/debug-dump.ts';
import { withBusyLevel } from './busy-level.ts';

const clock = { now: () => Date.UTC(2026, 0, 1, 0, 0, 9), monotonic: () => 9000 };
const at = (second) => `2026-01-01T00:00:0${second}Z`;

function dump(name, search = '') {
  const info = { path: `/debug/api_priority_and_fairness/${name}` };
  const { body } = dumpReply({ clock, info, query: new URLSearchParams(search) }, withBusyLevel());
  return Buffer.from(body).toString().replaceAll(' ', '').trimEnd().split('\n');
}

it('dump_priority_levels counts the requests of each level', () => {
  expect(dump('dump_priority_levels').slice(0, 3)).toEqual([
    'PriorityLevelName,ActiveQueues,IsIdle,IsQuiescing,WaitingRequests,ExecutingRequests,DispatchedRequests,RejectedRequests,TimedoutRequests,CancelledRequests',
    'busy,1,false,false,1,2,3,4,1,2',
    'idle,0,true,false,0,0,0,0,0,0',
  ]);
});

it('dump_queues has the load of each queue, and its virtual time in seat-seconds', () => {
  expect(dump('dump_queues')).toEqual([
    'PriorityLevelName,Index,PendingRequests,ExecutingRequests,SeatsInUse,NextDispatchR',
    'busy,5,0,0,0,8.00000000ss',
    'busy,6,1,1,3,0.00900000ss',
  ]);
});

it('dump_requests lists executing and queued requests, with details on request', () => {
  const header =
    'PriorityLevelName,FlowSchemaName,QueueIndex,RequestIndexInQueue,FlowDistingsher,ArriveTime,InitialSeats,StartTime';
  const rows = [
    `busy,team,6,-1,a,${at(1)},3,${at(3)}`,
    `busy,team,-1,-1,a,${at(3)},1,${at(3)}`,
    `busy,team,6,0,a,${at(4)},2,`,
  ];
  expect(dump('dump_requests')).toEqual([header, ...rows]);
  expect(dump('dump_requests', 'includeRequestDetails=1')).toEqual([
    `${header},UserName,Verb,APIPath`,
    ...rows.map((row) => `${row},ann,get,/version`),
  ]);
});
