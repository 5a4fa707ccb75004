// The entry point of all workers. The supervisor and the members share most of their code, so the
// page carries one script, and each worker evaluates only the modules of its own program.
import type { ChannelMessage } from './channel.ts';
import { supervisorName } from './protocol.ts';

const program =
  self.name === supervisorName
    ? import('./supervisor-main.ts').then(({ onMessage }) => onMessage)
    : import('./member-main.ts').then(({ MemberProgram }) => new MemberProgram(self).onMessage);

// Both programs are bundled, so they have loaded before the first message is delivered.
program.then((onMessage) => {
  self.onmessage = ({ data }: MessageEvent<ChannelMessage>) => {
    onMessage(data);
  };
}, reportError);
