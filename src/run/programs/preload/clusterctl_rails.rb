# Gives Rails the test's copies of its SQLite databases and of Active Storage's folders. RUBYOPT leads here: see private-files.ts.
# It changes the configuration when Rails has read it, so ERB, `url:`, several databases and every environment are covered.
module ClusterctlRails
  @copies = {}

  def self.copy_of(kind, path)
    root = defined?(::Rails.root) && ::Rails.root
    path = File.expand_path(path.to_s, root || Dir.pwd)
    @copies[path] ||= begin
      require "socket"
      response = UNIXSocket.open(File.join(__dir__, "preload.sock")) do |socket|
        socket.write("#{kind}\t#{path}\n")
        socket.gets.to_s.chomp.force_encoding(path.encoding)
      end
      raise "clusterctl has no copy of #{path} for this test" if response.empty?
      response
    end
  end

  module Database
    def configuration_hash
      settings = super
      name = settings[:database].to_s
      return settings if !settings[:adapter].to_s.match?(/sqlite|litedb/) || name.empty? || name.match?(/:memory:|mode=memory/)
      scheme, path, query = name.start_with?("file:") ? name.match(/\A(file:)([^?]*)(.*)/).captures : ["", name, ""]
      settings.merge(database: scheme + ClusterctlRails.copy_of("database", path.sub(%r{\A/+}, "/")) + query).freeze
    end
  end

  module Storage
    def initialize(root:, **options)
      super(root: ClusterctlRails.copy_of("folder", File.expand_path(root.to_s)), **options)
    end
  end

  pending = { "ActiveRecord::DatabaseConfigurations::HashConfig" => Database, "ActiveStorage::Service::DiskService" => Storage }
  name_of = Module.instance_method(:name)
  trace = TracePoint.new(:end) do |point|
    patch = pending.delete(name_of.bind(point.self).call)
    point.self.prepend(patch) if patch
    point.disable if pending.empty?
  end
  trace.enable
end
