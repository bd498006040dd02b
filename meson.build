project('dsn', 'c',
  version: '0.6.0',
  license: 'MIT',
  meson_version: '>= 1.0.0',
  default_options: ['c_std=c17', 'warning_level=3', 'buildtype=debugoptimized', 'b_ndebug=false',
    'b_pie=true'])

cc = meson.get_compiler('c')
add_project_arguments(cc.get_supported_arguments(
  '-Wconversion', '-Wshadow', '-Wstrict-prototypes', '-Wmissing-prototypes', '-Wswitch-enum',
  '-Wvla', '-Wundef', '-Wcast-qual', '-Wwrite-strings', '-fno-strict-aliasing'), language: 'c')
add_project_arguments('-D_GNU_SOURCE', language: 'c')

# Hardening. Fortified calls need optimization, and would hide their memory accesses from a sanitizer. Level 3 needs a
# recent compiler and glibc. -U comes first, because some distributions' compilers set another level.
add_project_arguments('-fstack-protector-strong', '-U_FORTIFY_SOURCE', language: 'c')
add_project_link_arguments('-Wl,-z,relro,-z,now', language: 'c')
if get_option('optimization') != '0' and get_option('b_sanitize') == 'none'
  has_level_3 = cc.compiles('#include <string.h>', args: ['-O2', '-Werror', '-U_FORTIFY_SOURCE', '-D_FORTIFY_SOURCE=3'])
  add_project_arguments('-D_FORTIFY_SOURCE=' + (has_level_3 ? '3' : '2'), language: 'c')
endif

if get_option('fuzz')
  assert(cc.get_id() == 'clang', 'the option fuzz needs clang: CC=clang meson setup ...')
  add_project_arguments('-fsanitize=fuzzer-no-link', language: 'c')
endif
root = include_directories('.')
downloads = files('scripts/downloads.txt')

sodium = dependency('libsodium')
openssl = dependency('openssl')
gnutls = dependency('gnutls')
microhttpd = dependency('libmicrohttpd', version: '>= 0.9.71')
libcurl = dependency('libcurl', version: '>= 7.87')
if not meson.is_cross_build()
  has_other_tls = cc.run('''#include <curl/curl.h>
    #include <string.h>
    int main(void) { return strncmp(curl_version_info(CURLVERSION_NOW)->ssl_version, "OpenSSL/", 8) != 0; }''',
    dependencies: libcurl).returncode() == 1
  assert(not has_other_tls, 'libcurl must use OpenSSL: install that variant of it, or set DSN_TOOLS=conda')
endif
libevent = dependency('libevent')
rocksdb = dependency('rocksdb')
protobuf_c = dependency('libprotobuf-c')
# Core version 29 is gRPC 1.51.
dependency('gpr', version: '>= 29')
grpc = declare_dependency(dependencies: [cc.find_library('grpc'), cc.find_library('gpr')])
jansson = dependency('jansson')
libyaml = dependency('yaml-0.1')
# Before glibc 2.34, dlsym is in a library of its own.
threads = [dependency('threads'), cc.find_library('dl', required: false)]
libm = cc.find_library('m')

foreach folder : ['common', 'proto', 'clients/grpc',
    'consensus/order', 'consensus/core', 'consensus/pacing', 'consensus/succession', 'consensus/mesh', 'consensus/store',
    'consensus/api', 'consensus/worker', 'consensus/history', 'consensus/migration',
    'consensus/signer', 'consensus/node',
    'devnet/l1', 'devnet/committee', 'devnet/mocks',
    'rollup-kernel', 'sequencer', 'observer', 'cli', 'clients/c', 'packaging']
  subdir(folder)
endforeach
programs = [dsn_tool, dsn_node, dsn_signer, dsn_sequencer, dsn_feeder, dsn_observer, dsn_rollup, dsn_listener, dsn_spammer]
alias_target('programs', programs, libdsn)

# bin/ is for PATH. Its links are made now, so that a program is there whichever target has built it.
run_command('mkdir', '-p', meson.project_build_root() / 'bin', check: true)
foreach program : programs
  run_command('ln', '-sfr', program.full_path(), meson.project_build_root() / 'bin', check: true)
endforeach

if get_option('tests')
  cmocka = dependency('cmocka')
  # Version 2 deprecates assertions whose successors version 1 lacks.
  if cmocka.version().version_compare('>= 2')
    cmocka = declare_dependency(dependencies: cmocka, compile_args: '-Wno-deprecated-declarations')
  endif
  # lld links a test program in a sixth of the time.
  fast_link = declare_dependency(link_args: cc.get_supported_link_arguments('-fuse-ld=lld'))
  cmocka = declare_dependency(dependencies: [cmocka, fast_link])
  subdir('tests')
endif
