/** The program that runs clusters for another program, with the members as its own objects. Only this host has the member's code. */
import { nodeClock } from '../base/node-ports.ts';
import { collectWhenIdle } from '../server/idle-memory.ts';
import { InProcessMember } from '../server/in-process.ts';
import { MemberScope } from '../server/member-scope.ts';
import { crash, runHost } from './host-loop.ts';

MemberScope.install(crash);
collectWhenIdle(nodeClock);
runHost((call) => new InProcessMember(call));
