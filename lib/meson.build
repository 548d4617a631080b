# The library in its layers; docs/internals/architecture.md says who may include whom.
hiredis = dependency('hiredis', version: '>=0.14.1')
libuv = dependency('libuv', version: '>=1.44')
openssl = dependency('openssl', version: '>=1.1.1', required: get_option('tls'))
threads = dependency('threads')

version_parts = meson.project_version().split('.')
minor_version = version_parts[0] + '.' + version_parts[1]  # of the binary interface

include = include_directories('../include')
internal = include_directories('.')

# No dependency, and no other layer beside it: the core cannot do I/O or read a clock.
redlock_core = static_library('redlock_core',
  'core/lock_operation.cc',
  'core/multi_lock_fsm.cc',
  'core/safety/guard.cc',
  'core/safety/held_lease.cc',
  'core/safety/key_tracker.cc',
  'core/safety/lease_config.cc',
  'core/safety/lock_fsm.cc',
  'core/safety/node_table.cc',
  'core/safety/outcome.cc',
  'core/safety/pending_release.cc',
  'core/safety/quorum_round.cc',
  'core/safety/release_tracker.cc',
  'core/waiting/acquire_scheduler.cc',
  'core/waiting/backoff.cc',
  'core/waiting/handover.cc',
  'core/waiting/lead.cc',
  'core/waiting/local_queue.cc',
  'core/waiting/local_queues.cc',
  'core/waiting/slots.cc',
  'core/waiting/tie_break.cc',
  'core/waiting/waiter_fsm.cc',
  include_directories: [internal, include],
  implicit_include_directories: false,
  cpp_args: flags,
  gnu_symbol_visibility: 'inlineshidden',
  override_options: ['unity=on', 'unity_size=12'],  # every reply passes through most files
  pic: true)

# The scripts, as C++ string literals.
script_texts = custom_target('script_texts',
  input: [
    'protocol/scripts/acquire.lua',
    'protocol/scripts/renew.lua',
    'protocol/scripts/release.lua',
    'protocol/scripts/join.lua',
    'protocol/scripts/leave.lua',
    'protocol/scripts/probe.lua',
    'protocol/scripts/acquire_fenced.lua',
    'protocol/scripts/renew_fenced.lua',
    'protocol/scripts/acquire_entry.lua',
    'protocol/scripts/renew_entry.lua',
    'protocol/scripts/release_entry.lua',
    'protocol/scripts/record_promotion.lua',
    'protocol/scripts/probe_shards.lua',
    'protocol/scripts/acquire_batch.lua',
    'protocol/scripts/renew_batch.lua',
    'protocol/scripts/release_batch.lua',
  ],
  output: 'script_texts.cc',
  depend_files: [
    'protocol/scripts/embed.sh',
    'protocol/scripts/modules/admission.lua',
    'protocol/scripts/modules/batch.lua',
    'protocol/scripts/modules/clock.lua',
    'protocol/scripts/modules/counter.lua',
    'protocol/scripts/modules/hash.lua',
    'protocol/scripts/modules/index_format.lua',
    'protocol/scripts/modules/queue.lua',
    'protocol/scripts/modules/release_hash.lua',
    'protocol/scripts/modules/release_string.lua',
    'protocol/scripts/modules/request.lua',
    'protocol/scripts/modules/take_hash.lua',
    'protocol/scripts/modules/take_string.lua',
    'protocol/scripts/modules/wake_hash.lua',
  ],
  command: ['sh', files('protocol/scripts/embed.sh'), '@OUTPUT@', '@INPUT@'])

is_static = get_option('default_library') == 'static'
redlock = library('redlock',
  'api/compat.cc',
  'api/config/endpoint.cc',
  'api/config/parse_nodes.cc',
  'api/config/password_file.cc',
  'api/config/ttl_limit.cc',
  'api/config/uri.cc',
  'api/config/uri_parameters.cc',
  'api/config/validate.cc',
  'api/contract.cc',
  'api/election.cc',
  'api/lease/lease.cc',
  'api/lease/lease_record.cc',
  'api/lease/lease_state.cc',
  'api/lock_manager.cc',
  'api/messages/error_codes.cc',
  'api/messages/event.cc',
  'api/messages/failure.cc',
  'api/messages/printable.cc',
  'api/messages/status.cc',
  'api/metrics.cc',
  'api/mutex.cc',
  'api/node_connection.cc',
  'api/runtime/lease_validity.cc',
  'api/runtime/runtime.cc',
  'api/runtime/stop_signal.cc',
  'api/runtime/uv_runtime.cc',
  'api/runtime/virtual_runtime.cc',
  'api/runtime/worker.cc',
  'api/shared_mutex.cc',
  'api/version.cc',
  'client/driver.cc',
  'client/locks/command_encoder.cc',
  'client/locks/inspection.cc',
  'client/locks/lock_session.cc',
  'client/locks/multi_lock_session.cc',
  'client/locks/reentrant_session.cc',
  'client/locks/session_table.cc',
  'client/locks/vote_report.cc',
  'client/locks/watchers.cc',
  'client/node_changes.cc',
  'client/nodes/call_writer.cc',
  'client/nodes/command_pipeline.cc',
  'client/nodes/connection.cc',
  'client/nodes/node_pool.cc',
  'client/nodes/node_session.cc',
  'client/status_cache.cc',
  'client/timer_queue.cc',
  'client/waiting/key_table.cc',
  'client/waiting/waiter_link.cc',
  'client/waiting/wakeup_subscriber.cc',
  'platform/uv/alarm.cc',
  'platform/uv/blocking_stream.cc',
  'platform/uv/clock.cc',
  'platform/uv/inbox.cc',
  'platform/uv/input_file.cc',
  'platform/uv/loop.cc',
  'platform/uv/resolver.cc',
  'platform/uv/shared_loop.cc',
  'platform/uv/socket.cc',
  'platform/uv/socket_stream.cc',
  'protocol/batch.cc',
  'protocol/copying_reader.cc',
  'protocol/errors.cc',
  'protocol/handshake.cc',
  'protocol/holders.cc',
  'protocol/identity.cc',
  'protocol/reader.cc',
  'protocol/replies.cc',
  'protocol/scripts.cc',
  'protocol/shard_probe.cc',
  'protocol/token.cc',
  'protocol/wire.cc',
  'util/typed_text.cc',
  openssl.found() ? ['platform/uv/tls.cc', 'platform/uv/tls_files.cc', 'platform/uv/tls_name.cc']
                  : 'platform/uv/no_tls.cc',
  script_texts,
  include_directories: [internal, include],
  implicit_include_directories: false,
  dependencies: [hiredis, libuv, openssl, threads],
  link_whole: redlock_core,
  cpp_args: flags,
  gnu_symbol_visibility: 'inlineshidden',
  pic: true,
  version: meson.project_version(),
  soversion: minor_version,
  # What a parent project installs must find its shared library; a static one is in it already.
  install: is_top_level or not is_static)

redlock_dep = declare_dependency(
  include_directories: include, link_with: redlock, dependencies: threads)
meson.override_dependency('redlock', redlock_dep)

# What `meson install` puts in place beside the library; install.cmake is its twin.
if is_top_level
  install_subdir('../include/redlock', install_dir: get_option('includedir'))

  prefix = get_option('prefix')
  libdir = get_option('libdir')
  includedir = get_option('includedir')
  # From the files in libdir up to the prefix, so that the tree can be moved; directories may be
  # given absolute (distributions do), and then they stay so.
  up = ''
  if libdir.startswith('/')
    pc_prefix = prefix
    cmake_prefix = prefix
  else
    foreach _ : libdir.split('/')
      up += '/..'
    endforeach
    pc_prefix = '${pcfiledir}/..' + up
    cmake_prefix = '${CMAKE_CURRENT_LIST_DIR}/../..' + up
  endif
  # A static library is linked with what it needs by whoever links it.
  modules = ['hiredis>=0.14.1', 'libuv>=1.44']
  needs = ';$<LINK_ONLY:PkgConfig::hiredis>;$<LINK_ONLY:PkgConfig::libuv>'
  if openssl.found()
    modules += 'openssl>=1.1.1'
    needs += ';$<LINK_ONLY:PkgConfig::openssl>'
  endif
  package = configuration_data({
    'REDLOCK_VERSION': meson.project_version(),
    'REDLOCK_POINTER_SIZE': cpp.sizeof('void*'),
    'REDLOCK_STATIC': is_static ? 'TRUE' : 'FALSE',
    'REDLOCK_TYPE': is_static ? 'STATIC' : 'SHARED',
    'REDLOCK_FILE': is_static ? 'libredlock.a' : 'libredlock.so.' + meson.project_version(),
    'REDLOCK_SONAME': is_static ? '' : 'libredlock.so.' + minor_version,
    'REDLOCK_NEEDS': is_static ? needs : '',
    'REDLOCK_MODULES': ' '.join(modules),
    'REDLOCK_PC_REQUIRES': ', '.join(modules).replace('>=', ' >= '),
    'REDLOCK_PC_PREFIX': pc_prefix,
    'REDLOCK_PC_LIBDIR': '${prefix}' / libdir,
    'REDLOCK_PC_INCLUDEDIR': '${prefix}' / includedir,
    'REDLOCK_CMAKE_PREFIX': cmake_prefix,
    'REDLOCK_CMAKE_LIBDIR': '${_redlock_prefix}' / libdir,
    'REDLOCK_CMAKE_INCLUDEDIR': '${_redlock_prefix}' / includedir,
  })
  configure_file(input: 'redlock.pc.in', output: 'redlock.pc', configuration: package,
    install_dir: libdir / 'pkgconfig')
  foreach name : ['redlockConfig.cmake', 'redlockConfigVersion.cmake', 'redlockTargets.cmake']
    configure_file(input: name + '.in', output: name, configuration: package,
      install_dir: libdir / 'cmake' / 'redlock')
  endforeach
endif

lua = dependency('lua5.1', required: get_option('testing'))
if lua.found()
  subdir('testing')
endif
