# Asks the test where each connection to this machine goes. RUBYOPT loads it where there is no tap: see preloads.ts.
module ClusterctlGuard
  GUARD = File.join(__dir__, 'preload.sock')
  CALLER = ENV['CLUSTERCTL_GUARD_CALLER']

  # Returns the port or the path of a replacement, or nil for a direct connection.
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

  # Returns the address that the socket is to use instead, or nil.
  def self.address_for(socket, address)
    return unless socket.getsockopt(:SOCKET, :TYPE).int == Socket::SOCK_STREAM

    to = address.is_a?(Addrinfo) ? address : Addrinfo.new(address)
    return Socket.sockaddr_un(path_for(to.unix_path)) if to.unix?

    port = to.ip? && ask(*to.ip_unpack)
    Socket.sockaddr_in(port.to_i, to.ipv6? ? '::ffff:127.0.0.1' : '127.0.0.1') if port
  end

  # Replaces a method by one whose positional arguments the block may change. A gem that wraps the method later may use an alias, as
  # resolv-replace does, or prepend a module. If this prepended one, it and the alias would call each other without end.
  def self.wrap(owner, name, &change)
    original = owner.instance_method(name)
    owner.send(:alias_method, name, name) # avoids the warning about a redefined method
    owner.send(:define_method, name) do |*arguments, **options|
      changed = change.call(self, *arguments)
      # Ruby 2.6, which macOS has, would pass empty options as an argument.
      options.empty? ? original.bind(self).call(*changed) : original.bind(self).call(*changed, **options)
    end
  end

  require 'socket'
  %i[connect connect_nonblock].each do |name|
    wrap(Socket, name) { |socket, address, *rest| [address_for(socket, address) || address, *rest] }
  end
  wrap(TCPSocket, :initialize) do |_, host, port, *rest|
    moved = port.to_s.match?(/\A\d+\z/) && ask(host.to_s.empty? ? 'localhost' : host, port)
    moved ? ['127.0.0.1', moved.to_i, *rest] : [host, port, *rest]
  end
  wrap(UNIXSocket, :initialize) { |_, path| [path_for(path)] }
end
