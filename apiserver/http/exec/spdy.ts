// The part of SPDY/3.1 that the remote command protocol uses: the client opens one stream for each
// channel and names it in the header `streamtype`. client-go implements no flow control.
// See draft-mbelshe-httpbis-spdy-00, section 2.
import type { Socket } from 'node:net';
import { constants, deflateRawSync, deflateSync, inflateSync } from 'node:zlib';
import type { UpgradeRequest } from '../transport/types.ts';
import { splitOutput, type Channel, type ConnectionOptions } from './types.ts';

const frameTypes = { synStream: 1, synReply: 2, rstStream: 3, ping: 6 };
/** The control bit and the version, in the first 32 bits of a control frame. */
const controlBits = 0x8003_0000;
const finFlag = 1;
const frameHeaderBytes = 8;
const maxHeaderBytes = 64 * 1024;

const uint32 = (value: number): Buffer => {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
};

/** The preset dictionary for header compression, from section 2.6.10.1. */
const dictionary = Buffer.concat([
  ...(
    'options,head,post,put,delete,trace,accept,accept-charset,accept-encoding,accept-language,' +
    'accept-ranges,age,allow,authorization,cache-control,connection,content-base,' +
    'content-encoding,content-language,content-length,content-location,content-md5,content-range,' +
    'content-type,date,etag,expect,expires,from,host,if-match,if-modified-since,if-none-match,' +
    'if-range,if-unmodified-since,last-modified,location,max-forwards,pragma,proxy-authenticate,' +
    'proxy-authorization,range,referer,retry-after,server,te,trailer,transfer-encoding,upgrade,' +
    'user-agent,vary,via,warning,www-authenticate,method,get,status,200 OK,version,HTTP/1.1,url,' +
    'public,set-cookie,keep-alive,origin'
  )
    .split(',')
    .flatMap((word) => [uint32(word.length), Buffer.from(word)]),
  Buffer.from(
    '100101201202205206300302303304305306307402405406407408409410411412413414415416417502504505' +
      '203 Non-Authoritative Information204 No Content301 Moved Permanently400 Bad Request' +
      '401 Unauthorized403 Forbidden404 Not Found500 Internal Server Error501 Not Implemented' +
      '503 Service UnavailableJan Feb Mar Apr May Jun Jul Aug Sept Oct Nov Dec 00:00:00 ' +
      'Mon, Tue, Wed, Thu, Fri, Sat, Sun, GMTchunked,text/html,image/png,image/jpg,image/gif,' +
      'application/xml,application/xhtml+xml,text/plain,text/javascript,publicprivatemax-age=' +
      'gzip,deflate,sdchcharset=utf-8charset=iso-8859-1,utf-,*,enq=0.',
  ),
]);

/** The header blocks of each direction form one zlib stream that never ends. */
const syncFlush = { finishFlush: constants.Z_SYNC_FLUSH };

export function openSpdy(
  { request: { socket }, head }: UpgradeRequest,
  options: ConnectionOptions,
): void {
  socket.write(
    'HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: SPDY/3.1\r\n' +
      `X-Stream-Protocol-Version: ${options.protocol}\r\n\r\n`,
  );
  const session = new Session(socket, options);
  const receive = (bytes: Buffer): void => {
    try {
      session.receive(bytes);
    } catch {
      socket.destroy(); // The frame is malformed.
    }
  };
  receive(head);
  socket.on('data', receive);
}

class Session {
  readonly #socket: Socket;
  readonly #options: ConnectionOptions;
  readonly #streamIds = new Map<Channel, number>();
  #unread = Buffer.alloc(0);
  #compressedHeaders = Buffer.alloc(0);
  #headerOffset = 0;

  constructor(socket: Socket, options: ConnectionOptions) {
    this.#socket = socket;
    this.#options = options;
  }

  receive(bytes: Buffer): void {
    this.#unread = Buffer.concat([this.#unread, bytes]);
    while (this.#unread.length >= frameHeaderBytes) {
      const frame = this.#unread;
      const end = frameHeaderBytes + frame.readUIntBE(5, 3);
      if (frame.length < end) return;
      this.#unread = frame.subarray(end);
      this.#handleFrame(
        frame.readUInt32BE(),
        frame.readUInt8(4),
        frame.subarray(frameHeaderBytes, end),
      );
    }
  }

  /** `firstWord` is the stream ID of a data frame, or `controlBits` plus a control frame's type. */
  #handleFrame(firstWord: number, flags: number, payload: Buffer): void {
    const stdinId = this.#streamIds.get('stdin');
    const type = firstWord - controlBits;
    if (firstWord === stdinId) {
      this.#options.onStdin(payload);
      if (flags & finFlag) this.#options.onStdinEnd();
    } else if (type === frameTypes.synStream) this.#acceptStream(payload);
    else if (type === frameTypes.ping) this.#writeFrame(firstWord, 0, payload);
    else if (type === frameTypes.rstStream && payload.readUInt32BE() === stdinId)
      this.#options.onStdinEnd();
  }

  #acceptStream(payload: Buffer): void {
    const { channels, onReady } = this.#options;
    const id = payload.readUInt32BE();
    // The headers follow the stream ID, the associated stream ID, the priority and the slot.
    const streamType = this.#readHeaders(payload.subarray(10)).get('streamtype');
    const channel = channels.find((name) => name === streamType && !this.#streamIds.has(name));
    if (channel === undefined) throw new Error('unexpected stream');
    // Only the first block has the zlib header. Later ones continue the same stream.
    const emptyHeaderBlock =
      this.#streamIds.size === 0
        ? deflateSync(uint32(0), { ...syncFlush, dictionary })
        : deflateRawSync(uint32(0), syncFlush);
    this.#writeFrame(
      controlBits + frameTypes.synReply,
      0,
      Buffer.concat([uint32(id), emptyHeaderBlock]),
    );
    this.#streamIds.set(channel, id);
    if (this.#streamIds.size < channels.length) return;
    onReady({
      send: (name, bytes) => {
        for (const piece of splitOutput(bytes))
          this.#writeFrame(this.#streamIds.get(name) ?? 0, 0, piece);
      },
      // The client closes the connection when all streams have ended.
      close: () => {
        for (const streamId of this.#streamIds.values())
          this.#writeFrame(streamId, finFlag, Buffer.of());
      },
    });
  }

  /** Inflates all blocks again, because there are at most five and Node.js keeps no sync state. */
  #readHeaders(compressed: Buffer): Map<string, string> {
    this.#compressedHeaders = Buffer.concat([this.#compressedHeaders, compressed]);
    const options = { ...syncFlush, dictionary, maxOutputLength: maxHeaderBytes };
    const blocks = inflateSync(this.#compressedHeaders, options);
    const readLength = (): number => {
      this.#headerOffset += 4;
      return blocks.readUInt32BE(this.#headerOffset - 4);
    };
    const readString = (): string => {
      const length = readLength();
      this.#headerOffset += length;
      return blocks.toString('utf8', this.#headerOffset - length, this.#headerOffset);
    };
    const headers = new Map<string, string>();
    for (let remaining = readLength(); remaining > 0; remaining--)
      headers.set(readString(), readString());
    return headers;
  }

  #writeFrame(firstWord: number, flags: number, payload: Uint8Array): void {
    if (!this.#socket.writable) return;
    const flagsAndLength = uint32(flags * 2 ** 24 + payload.length);
    this.#socket.write(Buffer.concat([uint32(firstWord), flagsAndLength, payload]));
  }
}
