# Packages the files that scripts/package.sh has staged.
Name: reelmesh
Version: %{version}
Release: 1
Summary: Self-hosted render cluster for video proxies, subclips and review
License: MIT OR Apache-2.0
Requires: gstreamer1 >= 1.22, gstreamer1-plugins-base, gstreamer1-plugins-good
Requires: gstreamer1-plugins-bad-free, gstreamer1-plugins-ugly, gstreamer1-plugin-libav
Requires: dejavu-sans-fonts, ca-certificates, systemd
Recommends: python3

%description
Reelmesh turns ordinary machines into a video render cluster. Each node accepts
resumable uploads, transcodes them with GStreamer and publishes HLS. The
catalogue and originals are replicated across nodes. Includes a web UI, an
HTTP API and a CLI.

%install
cp -a %{root}/. %{buildroot}

# The Debian scripts take the action as a word, and RPM gives the number of installed versions.
%post
if [ "$1" = 1 ]; then set -- configure; else set -- configure older; fi
%{lua: print((io.open(rpm.expand("%{packaging}/postinst")):read("a")))}

%preun
if [ "$1" = 0 ]; then set -- remove; else set -- upgrade; fi
%{lua: print((io.open(rpm.expand("%{packaging}/prerm")):read("a")))}

%postun
if [ "$1" = 0 ]; then set -- remove; else set -- upgrade; fi
%{lua: print((io.open(rpm.expand("%{packaging}/postrm")):read("a")))}

%files -f %{contents}
