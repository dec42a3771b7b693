"""Echoes TCP and UDP at its PORT, and does with sockets what a test asks for at the unix socket NAME.orders. See test/support/faults/user-runs.ts."""
import ctypes, errno, json, os, queue, random, select, signal, struct, subprocess, sys, threading
from socket import *

NAME, PORT = sys.argv[1], int(os.environ["PORT"])
LIBC = ctypes.CDLL(None, use_errno=True)
kept, arrivals = {}, []


def family_of(host):
    return AF_INET6 if ":" in host else AF_INET


def port_of(name):
    return int(os.environ["CLUSTERCTL_PORT_" + name.upper()])


def in_thread(work, *args):
    threading.Thread(target=work, args=args, daemon=True).start()


def outcome(work, *args):
    try:
        return work(*args)
    except OSError as error:
        return errno.errorcode.get(error.errno, "silence")


def wait_until_writable(one, seconds):
    if not select.select([], [one], [], seconds)[1]:
        raise timeout()


def answer_stream(one, host):
    with one:
        while text := one.recv(99):
            arrivals.append(text.decode())
            one.sendall(f"{NAME} hears {host}".encode())


def accept_streams(listener):
    while True:
        one, (host, *_) = listener.accept()
        arrivals.append("connection")
        in_thread(outcome, answer_stream, one, host)


def answer_datagrams(one):
    while True:
        text, sender = one.recvfrom(99)
        arrivals.append(text.decode())
        one.sendto(f"{NAME} hears {sender[0]}".encode(), sender)


def exchange(one, seconds):
    one.settimeout(seconds)
    one.send(b"question")
    return [one.recv(99).decode(), one.getsockname()[0], one.getpeername()[0]]


# The ways to connect. Each returns what it has seen on the way.


def blocking(one, to, seconds):
    one.connect(to)


def polling(one, to, seconds):
    one.setblocking(False)
    first = one.connect_ex(to)
    wait_until_writable(one, seconds)
    return [first, one.getsockopt(SOL_SOCKET, SO_ERROR)]


def asking_again(one, to, seconds):
    one.setblocking(False)
    first = one.connect_ex(to)
    wait_until_writable(one, seconds)
    return [first, one.connect_ex(to)]


def after_refusal(one, to, seconds):
    return [asking_again(one, (to[0], port_of("closed")), 20), polling(one, to, seconds)]


def with_send_timeout(one, to, seconds):
    one.setsockopt(SOL_SOCKET, SO_SNDTIMEO, struct.pack("ll", int(seconds), int(seconds % 1 * 1e6)))
    result = one.connect_ex(to)
    if result == errno.EINPROGRESS:
        raise timeout()
    return result


def from_bound_address(one, to, seconds):
    if one.family == AF_INET:
        one.bind(("127.0.0.2", 0))
    one.setsockopt(SOL_SOCKET, SO_KEEPALIVE, 1)
    return [polling(one, to, seconds), one.getsockopt(SOL_SOCKET, SO_KEEPALIVE)]


def use_stream(way, to, seconds):
    with socket(family_of(to[0])) as one:
        return [way(one, to, seconds), os.get_blocking(one.fileno()), outcome(exchange, one, seconds)]


def use_datagram(way, to, seconds):
    with socket(family_of(to[0]), SOCK_DGRAM) as one:
        if way == "connected":
            one.connect(to)
            return exchange(one, seconds)
        one.settimeout(seconds)
        one.sendto(b"question", to)
        return [one.recv(99).decode(), one.get_inheritable()]


def choose(dice, server, ways, seconds):
    """Returns the name of one thing to do, and a function that does it."""
    host, way = dice.choice(HOSTS + ALIASES), dice.choice(ways + ["connected", "unconnected"])
    if isinstance(way, str):
        return f"{way} UDP {host}", lambda: outcome(use_datagram, way, (host, port_of(server)), seconds)
    return f"{way.__name__} {host}", lambda: outcome(use_stream, way, (host, port_of(server)), seconds)


class Orders:
    WAYS = [polling, asking_again, after_refusal, with_send_timeout, from_bound_address]

    def mixture(seed, count, server):
        """Does many things, one after the other, while a signal arrives every millisecond."""
        dice, seen = random.Random(seed), []
        signal.signal(signal.SIGALRM, lambda *_: None)
        signal.setitimer(signal.ITIMER_REAL, 0.001, 0.001)
        for _ in range(count):
            target = dice.choice([server, server, "closed"])
            name, work = choose(dice, target, Orders.WAYS + [blocking], 20)
            if not (target == "closed" and name.startswith("unconnected")):
                seen.append([target, name, work()])
        signal.setitimer(signal.ITIMER_REAL, 0)
        return seen

    def mixture_at_once(seed, count, server):
        """Returns the things that have met anything but a second of silence."""
        dice, seen = random.Random(seed), queue.Queue()
        for _ in range(count):
            in_thread(lambda name, work: seen.put([name, work()]), *choose(dice, server, Orders.WAYS, 1))
        return [one for one in (seen.get() for _ in range(count)) if one[1] != "silence"]

    def arrivals():
        return [arrivals.pop(0) for _ in range(len(arrivals))]

    def hosts():
        return HOSTS

    def open(key, server, host="127.0.0.1", protocol="tcp"):
        kept[key] = socket(family_of(host), SOCK_STREAM if protocol == "tcp" else SOCK_DGRAM)
        kept[key].connect((host, port_of(server)))

    def begin(key, server):
        kept[key] = socket()
        kept[key].setblocking(False)
        kept[key].connect_ex(("127.0.0.1", port_of(server)))

    def finish(key, seconds):
        wait_until_writable(kept[key], seconds)
        return errno.errorcode.get(kept[key].getsockopt(SOL_SOCKET, SO_ERROR), "connected")

    def open_until_alarm(server):
        def ring(*_):
            raise timeout()

        signal.signal(signal.SIGALRM, ring)
        signal.alarm(1)
        with socket() as one:
            one.connect(("127.0.0.1", port_of(server)))

    def keep_alive(key):
        for option in TCP_KEEPIDLE, TCP_KEEPINTVL, TCP_KEEPCNT:
            kept[key].setsockopt(IPPROTO_TCP, option, 1)
        kept[key].setsockopt(SOL_SOCKET, SO_KEEPALIVE, 1)

    def user_timeout(key):
        kept[key].setsockopt(IPPROTO_TCP, TCP_USER_TIMEOUT, 1000)

    def send(key, text):
        kept[key].send(text.encode())

    def receive(key, seconds=20):
        kept[key].settimeout(seconds)
        return kept[key].recv(99).decode()

    def ask(key, seconds=20):
        return exchange(kept[key], seconds)[0]

    def share_port(name):
        in_thread(accept_streams, create_server(("127.0.0.1", port_of(name)), reuse_port=True))

    def share_udp_port(name):
        kept["shared"] = socket(type=SOCK_DGRAM)
        kept["shared"].setsockopt(SOL_SOCKET, SO_REUSEADDR, 1)
        kept["shared"].bind(("127.0.0.1", port_of(name)))

    def who_answers(server, count):
        def answer():
            with create_connection(("127.0.0.1", port_of(server))) as one:
                return exchange(one, 20)[0].split()[0]

        return sorted({outcome(answer) for _ in range(count)})

    def touch_unix_socket(server):
        with socket(AF_UNIX) as one:
            one.connect(server + ".orders")

    def hide():
        LIBC.prctl(4, 0, 0, 0, 0)  # PR_SET_DUMPABLE

    def leave_group():
        """Returns the ids of a child that only its parent gives away, and of an orphan. Each has a session of its own."""
        quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL, "start_new_session": True}
        child = subprocess.Popen(["/bin/sleep", "300"], env={}, **quiet)
        orphan = subprocess.check_output(f"'{sys.executable}' -c 'import time; time.sleep(300)' >&2 & echo $!", shell=True, start_new_session=True)
        return [child.pid, int(orphan)]


def can_bind(host):
    return outcome(lambda: create_server((host, 0), family=family_of(host)).close()) is None


if "daemon" in sys.argv:
    if os.fork():
        os._exit(0)
    os.setsid()
    with open(NAME + ".pid", "w") as file:
        print(os.getpid(), file=file)

HOSTS = [host for host in ["127.0.0.1", "127.0.0.2", "::1"] if can_bind(host)]
ALIASES = ["0.0.0.0"] + (["::ffff:127.0.0.1"] if "::1" in HOSTS else [])
for host in HOSTS:
    listener = create_server((host, PORT), family=family_of(host), backlog=200)
    # When this process dies, its kernel sends one reset and then forgets the connection.
    listener.setsockopt(SOL_SOCKET, SO_LINGER, struct.pack("ii", 1, 0))
    in_thread(accept_streams, listener)
    receiver = socket(family_of(host), SOCK_DGRAM)
    receiver.bind((host, PORT))
    in_thread(answer_datagrams, receiver)

outcome(os.unlink, NAME + ".orders")
orders = create_server(NAME + ".orders", family=AF_UNIX)
print("listening", flush=True)
while True:
    with orders.accept()[0] as asker:
        if line := asker.makefile().readline():
            verb, *args = json.loads(line)
            asker.sendall(json.dumps(outcome(getattr(Orders, verb), *args)).encode())
