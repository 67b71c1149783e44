# The generator does not know the media type that tus requires; the client still sends that type.
content_type_overrides:
  application/offset+octet-stream: application/octet-stream
# The default hooks only format the generated code.
post_hooks: []
