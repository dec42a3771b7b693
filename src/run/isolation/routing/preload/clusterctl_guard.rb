# Asks the test where each connection to this machine goes. RUBYOPT loads it where there is no tap: see preloads.ts.
module ClusterctlGuard
  GUARD, CALLER = ENV.values_at('CLUSTERCTL_GUARD', 'CLUSTERCTL_GUARD_CALLER')

  # Returns the port or the path of a stand-in, or nil for a direct connection.
  def self.ask(*target)
    response = begin
      UNIXSocket.open(GUARD) { |socket| socket.write("#{[CALLER, *target].join("\t")}\n") && socket.gets&.chomp }
    rescue SystemCallError
      nil
    end
    raise Errno::ECONNREFUSED, "connect(2) for #{target.join(':')}" if response.nil? || response == 'refuse'

    response == 'direct' ? nil : response
  end

  def self.path_for(path)
    name = File.path(path)
    name == GUARD || name.start_with?("\0") ? path : ask(File.expand_path(name)) || path
  rescue ArgumentError # the name of an abstract socket
    path
  end

  module Connect
    %i[connect connect_nonblock].each do |name|
      define_method(name) do |address, **options|
        super(clusterctl_address(address.is_a?(Addrinfo) ? address : Addrinfo.new(address)) || address, **options)
      end
    end

    private

    def clusterctl_address(to)
      return unless getsockopt(:SOCKET, :TYPE).int == Socket::SOCK_STREAM
      return Socket.sockaddr_un(ClusterctlGuard.path_for(to.unix_path)) if to.unix?

      port = to.ip? && ClusterctlGuard.ask(*to.ip_unpack)
      Socket.sockaddr_in(port.to_i, to.ipv6? ? '::ffff:127.0.0.1' : '127.0.0.1') if port
    end
  end

  module Tcp
    def initialize(host, port, *rest, **options)
      moved = port.to_s.match?(/\A\d+\z/) && ClusterctlGuard.ask(host.to_s.empty? ? 'localhost' : host, port)
      moved ? super('127.0.0.1', moved.to_i, *rest, **options) : super
    end
  end

  module Unix
    def initialize(path)
      super(ClusterctlGuard.path_for(path))
    end
  end

  if GUARD
    require 'socket'
    Socket.prepend(Connect)
    TCPSocket.prepend(Tcp)
    UNIXSocket.prepend(Unix)
  end
end
