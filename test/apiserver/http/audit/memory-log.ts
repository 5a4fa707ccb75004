import { Writable } from 'node:stream';
import { AuditLog } from '../../../../apiserver/http/audit/audit-log.ts';
import { compileAuditPolicy } from '../../../../apiserver/http/audit/policy.ts';
import { systemClock } from '../../../../runtime/time/clock.ts';

/** Returns an audit log whose policy has one rule, and the list that receives its events. */
export function openMemoryLog(rule) {
  const events = [];
  const sink = new Writable({
    write(line, _encoding, done) {
      events.push(JSON.parse(line));
      done();
    },
  });
  return { log: new AuditLog(sink, compileAuditPolicy({ rules: [rule] }), systemClock), events };
}
