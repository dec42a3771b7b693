/**
 * The fabric's way into the proxy: a SOCKS5 server for members. They log in with their own name, which tells who calls.
 *
 * Go never uses a proxy for a loopback address. So members advertise addresses that exist nowhere
 * (`FabricMember.host`), and this server knows which port on 127.0.0.1 each one stands for.
 */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { fabricHostPrefix } from '../../supervisor/etcd/members.ts';
import type { Address } from '../../supervisor/participant.ts';
import { admissionOfPeer } from './link-policy.ts';
import { type Call, connectionsMax, type LinkProxy, socketOptions } from './proxy.ts';
import { SocksHandshake, type SocksRequest, socksAnswer, socksReply } from './socks-handshake.ts';

/** A member, and the address by which its peers know it. It listens at the same port on 127.0.0.1. */
export interface FabricMember extends Address {
  readonly name: string;
}

const loopback = '127.0.0.1';

export class SocksServer {
  readonly #proxy: LinkProxy;
  readonly #password: string;
  readonly #server = createServer(socketOptions, (socket) => this.#greet(socket));
  readonly #members = new Map<string, FabricMember>();
  /** The clients that have not been handed to the proxy. Those beyond `connectionsMax` are closed. */
  readonly #clients = new Set<Socket>();
  /** The clients that wait until their link is no longer cut in both directions, each with its next attempt. */
  readonly #waiting = new Map<Socket, () => void>();

  /** Only clients that know the password can use the server. */
  constructor(proxy: LinkProxy, password: string) {
    this.#proxy = proxy;
    this.#password = password;
  }

  /** Adds or replaces members, and resolves to the port of this server. The first call opens it. */
  async addMembers(members: readonly FabricMember[]): Promise<number> {
    for (const member of members) this.#members.set(member.name, member);
    if (!this.#server.listening) await once(this.#server.listen(0, loopback), 'listening');
    return (this.#server.address() as AddressInfo).port; // it listens on TCP
  }

  /** Call this when the proxy has new rules. */
  applyRules(): void {
    for (const retry of this.#waiting.values()) retry();
  }

  close(): void {
    this.#server.close();
    for (const client of this.#clients) client.destroy();
  }

  #greet(client: Socket): void {
    this.#clients.add(client);
    client.on('error', () => {}).once('close', () => this.#forget(client));
    // A client that ends before it has its answer has given up.
    client.once('end', destroyItself);
    if (this.#clients.size > connectionsMax) client.destroy();
    const handshake = new SocksHandshake();
    const onData = (chunk: Buffer) => {
      handshake.push(chunk);
      let step = handshake.next();
      for (; step.type === 'reply'; step = handshake.next()) client.write(step.bytes);
      if (step.type === 'more') return;
      client.off('data', onData).pause();
      if (step.type === 'refuse') hangUp(client, step.bytes);
      else this.#serve(client, step.request);
    };
    client.on('data', onData);
  }

  #serve(client: Socket, { username, password, host, port, rest }: SocksRequest): void {
    client.unshift(rest);
    const member = this.#members.values().find((candidate) => candidate.host === host && candidate.port === port);
    if (password !== this.#password) hangUp(client, socksAnswer(socksReply.connectionRefused));
    else if (member !== undefined)
      this.#admit(client, { caller: username, server: member.name, isOnFabric: true }, port);
    // The member has been removed, or does not exist yet.
    else if (host.startsWith(fabricHostPrefix)) hangUp(client, socksAnswer(socksReply.hostUnreachable));
    // This is no member, so there is no link, and no rule applies.
    else dial(client, { host, port }, socksReply.hostUnreachable, (server) => splice(client, server));
  }

  /** Connects a member to another as soon as the rules allow it. */
  #admit(client: Socket, call: Call, port: number): void {
    const admission = admissionOfPeer(this.#proxy.rulesOf(call));
    if (admission === 'wait' && this.#waiting.has(client)) return;
    this.#waiting.delete(client);
    if (admission === 'connect') {
      dial(client, { host: loopback, port }, socksReply.connectionRefused, (server) => {
        this.#forget(client);
        this.#proxy.carry(call, client, server);
      });
      return;
    }
    this.#proxy.countBlockedAttempt(call);
    if (admission === 'wait') this.#waiting.set(client, () => this.#admit(client, call, port));
    else hangUp(client, socksAnswer(socksReply.connectionRefused));
  }

  #forget(client: Socket): void {
    this.#clients.delete(client);
    this.#waiting.delete(client);
  }
}

/** Connects to a server, and tells the client the result. `failure` is the reply if that fails. */
function dial(client: Socket, address: Address, failure: number, onConnected: (server: Socket) => void): void {
  const server = connect({ ...address, ...socketOptions });
  const onError = () => hangUp(client, socksAnswer(failure));
  const giveUp = () => server.destroy();
  client.once('close', giveUp);
  server.once('error', onError).once('connect', () => {
    if (client.destroyed) return;
    server.off('error', onError);
    client.off('close', giveUp).off('end', destroyItself);
    client.write(socksAnswer(socksReply.ok));
    onConnected(server);
  });
}

function splice(client: Socket, server: Socket): void {
  server.on('error', () => {}).once('close', () => client.destroySoon());
  client.once('close', () => server.destroySoon());
  client.pipe(server).pipe(client);
}

function hangUp(client: Socket, lastBytes: Buffer): void {
  client.resume().end(lastBytes, () => client.destroy());
}

function destroyItself(this: Socket): void {
  this.destroy();
}
